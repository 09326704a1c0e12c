#include "workload/snapshots/disk_move.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

TEST(DiskMove, AFolderBelowAKnownMountPointNeedsItsDisk) {
  const std::map<std::string, std::string> mounts{{"one", "/var/data"}, {"plain", "/"}};
  EXPECT_TRUE(check_mount(mounts, "two", "/var/data/volumes", "/var/data"));
  EXPECT_TRUE(check_mount(mounts, "two", "/var/data/volumes", "/var/data/volumes"));
  EXPECT_FALSE(check_mount(mounts, "two", "/var/data/volumes", "/var"));
  EXPECT_FALSE(check_mount(mounts, "one", "/var/data/volumes", "/"));
}

TEST(DiskMove, OtherFoldersAndMachinesWithTheirOwnVolumesNeedNone) {
  const std::map<std::string, std::string> mounts{{"one", "/var/data"}, {"plain", "/"}};
  EXPECT_TRUE(check_mount(mounts, "two", "/var/database/volumes", "/"));
  EXPECT_TRUE(check_mount(mounts, "plain", "/var/data/volumes", "/"));
  EXPECT_TRUE(check_mount({}, "two", "/var/data/volumes", "/"));
}

}  // namespace
}  // namespace holdfast::workload
