#include <gtest/gtest.h>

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

}  // namespace
}  // namespace holdfast::workload
