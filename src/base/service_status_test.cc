#include "base/service_status.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/descriptor.h"
#include "base/disk_space.h"
#include "base/file.h"

namespace holdfast {
namespace {

TEST(WaitStatus, ShowsEveryWaitOnOneLineUntilItEnds) {
  const std::string name = "holdfast-status-test-" + std::to_string(::getpid());
  sockaddr_un address{AF_UNIX, {}};
  name.copy(address.sun_path + 1, name.size());
  const Descriptor manager(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0));
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  ASSERT_EQ(::bind(manager.get(), reinterpret_cast<const sockaddr*>(&address), size), 0);
  ::setenv("NOTIFY_SOCKET", ("@" + name).c_str(), 1);
  const auto received = [&] {
    char message[4096] = {};
    return ::recv(manager.get(), message, sizeof message - 1, 0) > 0 ? std::string(message) : "nothing";
  };
  WaitStatus first;
  EXPECT_FALSE(first.clear());
  EXPECT_TRUE(first.set("one"));
  EXPECT_FALSE(first.set("one"));
  WaitStatus().set("two\nlines");
  EXPECT_TRUE(first.clear());
  for (const char* each : {"STATUS=one", "STATUS=one | two?lines", "STATUS=one", "STATUS=", "nothing"})
    EXPECT_EQ(received(), each);
  ::unsetenv("NOTIFY_SOCKET");
}

TEST(WaitStatus, AnErrorIsLoggedOnceForItsCode) {
  WaitStatus status;
  EXPECT_TRUE(status.set({Code::unavailable, "http.timeout", "", "after 1 s"}, ""));
  EXPECT_FALSE(status.set({Code::unavailable, "http.timeout", "", "after 2 s"}, ""));
  EXPECT_TRUE(status.set({Code::unavailable, "agreement.none", "", "none"}, ""));
}

TEST(WaitStatus, NamesWhatIsAwaited) {
  EXPECT_EQ(describe_wait({Code::unavailable, "http.timeout", "https://a:1/v1/subjects/una", "late"}, ""),
            "waiting for the server: https://a:1: late [http.timeout]");
  EXPECT_TRUE(describe_wait(write_file("/dev/full", "x").error(), "").starts_with("waiting for disk space: /dev/full"));
  EXPECT_TRUE(describe_wait({Code::unavailable, "storage.rados.away", "", "x"}, "").starts_with("waiting for Ceph: "));
  EXPECT_TRUE(describe_wait({Code::unavailable, "file.io", "", "x"}, "the log").starts_with("waiting for the log: "));
}

TEST(DiskSpace, RoomNeedsAMarginAndInodes) {
  EXPECT_FALSE((DiskSpace{63U << 20, 1U << 31}.has_room()));
  EXPECT_TRUE((DiskSpace{64U << 20, 1U << 31}.has_room()));
  EXPECT_TRUE((DiskSpace{2U << 20, 16U << 20}.has_room()));
  EXPECT_FALSE((DiskSpace{1U << 30, 1U << 31, false}.has_room()));
  EXPECT_GT(DiskSpace::at(testing::TempDir() + "/not/created/yet").size_bytes, 0U);
}

}  // namespace
}  // namespace holdfast
