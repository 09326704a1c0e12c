#include "server/doctor/disks.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

namespace holdfast::doctor {
namespace {

namespace fs = std::filesystem;

struct Disks : ::testing::Test {
  fs::path root = fs::temp_directory_path() / ("holdfast-sysfs-" + std::to_string(getpid()));
  void TearDown() override { fs::remove_all(root); }

  void put(const std::string& file, const std::string& line) const {
    fs::create_directories((root / file).parent_path());
    std::ofstream(root / file) << line << '\n';
  }
  void stack(const std::string& upper, const std::string& uuid, const fs::path& lower) const {
    put(upper + "/dm/uuid", uuid);
    fs::create_directories(root / lower);
    fs::create_directories(root / upper / "slaves");
    fs::create_symlink(root / lower, root / upper / "slaves" / lower.filename());
  }
  std::string warnings(const std::string& device) const {
    std::string out;
    for (const Check& each : check_disk("they", describe_device(root / device))) {
      if (each.grade != Grade::good) out += each.found;
    }
    return out;
  }
};

TEST_F(Disks, EveryPathToADiskMustPassEncryption) {
  put("sda/sda2/partition", "2");
  stack("dm-0", "CRYPT-LUKS2-1-data", "sda/sda2");
  stack("dm-1", "LVM-1", "dm-0");
  EXPECT_EQ(warnings("dm-1"), "");
  EXPECT_EQ(warnings("sda/sda2"), "they are on sda, which this machine does not encrypt");
  stack("dm-2", "CRYPT-INTEGRITY-data", "sdb");
  stack("dm-1", "LVM-1", "dm-2");
  EXPECT_EQ(warnings("dm-1"), "they are on sdb, which this machine does not encrypt");
}

TEST_F(Disks, NothingIsSaidOfWhatCannotBeSeen) {
  put("loop0/size", "1");
  for (const char* name : {"loop0", "absent"}) EXPECT_TRUE(check_disk("they", describe_device(root / name)).empty());
}

TEST_F(Disks, AnRbdImageMustBeMappedExclusively) {
  stack("dm-0", "CRYPT-LUKS2-1-data", "rbd0");
  put("rbd0/device/config_info", "192.0.2.1:6789 name=shop,key=client.shop,exclusive apps shop -");
  EXPECT_EQ(warnings("dm-0"), "");
  put("rbd0/device/config_info", "192.0.2.1:6789 name=shop,key=client.shop apps shop -");
  EXPECT_EQ(warnings("dm-0"), "they are on rbd0, which a second machine can write at the same time");
}

}  // namespace
}  // namespace holdfast::doctor
