#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <csignal>

#include "base/file.h"
#include "workload/cluster/kubectl.h"

namespace holdfast::workload {
namespace {

/// A script stands in for kubectl. It runs the command through `transport`, and always exits with 0.
int exit_code_through(const std::string& transport, const std::string& script, const Streams& streams) {
  signal(SIGPIPE, SIG_IGN);
  const TemporaryFolder folder = TemporaryFolder::create(testing::TempDir()).value();
  Kubectl kubectl;
  kubectl.program = folder.path() + "/kubectl";
  write_file(kubectl.program, "#!/bin/sh\nuntil [ \"$1\" = -- ]; do shift; done; shift\n" + transport + "\nexit 0\n",
             0700)
      .value();
  return kubectl.execute("pod", "", {"sh", "-c", script}, streams).value().exit_code;
}

TEST(KubectlExec, InputThatIsCutShortIsAFailure) {
  const Streams streams{[](const ByteSink& sink) { return sink(Bytes(500'000, 'x')); }};
  EXPECT_EQ(exit_code_through("\"$@\"", "test $(wc -c) = 500000", streams), 0);
  EXPECT_EQ(exit_code_through("\"$@\"", "exit 3", streams), 3);
  EXPECT_NE(exit_code_through("head -c 131072 | \"$@\"", "cat >/dev/null", streams), 0);
  EXPECT_NE(exit_code_through("", "true", streams), 0);
}

TEST(KubectlExec, OutputThatIsCutShortIsAFailure) {
  Bytes received;
  const ByteSink keep = [&received](ByteView bytes) -> Result<void> {
    received += bytes;
    return {};
  };
  EXPECT_EQ(exit_code_through("\"$@\"", "head -c 500000 /dev/zero", {{}, keep}), 0);
  EXPECT_EQ(received, Bytes(500'000, '\0'));
  EXPECT_EQ(exit_code_through("\"$@\"", "echo half; exit 19", {{}, keep}), 19);
  EXPECT_NE(exit_code_through("\"$@\" </dev/null | head -c 3", "echo whole", {{}, keep}), 0);
  EXPECT_NE(exit_code_through("", "true", {}), 0);
}

TEST(KubectlExec, ACallerGetsAPromptAndLearnsOfACutStream) {
  const auto converse = [](const std::string& transport, const std::string& script, bool ends_input) {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    const Descriptor caller(ends[0]), gateway(ends[1]);
    Bytes received;
    const ByteSink reply = [&](ByteView bytes) -> Result<void> {
      if (bytes.empty() || received.append(bytes) != "name?") return {};
      HF_CHECK(write_all(caller.get(), "ana\n"));
      if (ends_input) shutdown(caller.get(), SHUT_WR);
      return {};
    };
    const int exit_code = exit_code_through(transport, "printf 'name?'; " + script,
                                            {.output = reply, .caller = gateway.get(), .reads_caller = true});
    return received + std::to_string(exit_code);
  };
  EXPECT_EQ(converse("\"$@\"", "read a; printf $a~; exit 9", false), "name?ana~9");
  EXPECT_EQ(converse("\"$@\"", "cat", true), "name?ana\n0");
  EXPECT_EQ(converse("head -c 2 | \"$@\"", "cat", true), "name?an125");
  EXPECT_EQ(converse("[ $2 = -ec ] && exit 1; \"$@\"", "cat", true), "name?ana\n0") << "an image without the tools";
}

}  // namespace
}  // namespace holdfast::workload
