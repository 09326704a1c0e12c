#include "server/doctor/copies.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "base/file.h"

namespace holdfast::doctor {
namespace {

namespace fs = std::filesystem;

TEST(DoctorCopies, GradesTheBackups) {
  constexpr UnixMillis kAge = 5 * backups::kTickMs;
  EXPECT_EQ(check_backups(backup_health_in("")).grade, Grade::warning);
  EXPECT_EQ(check_backups(backup_health_in("holdfast_statistic{name=\"backup_age_seconds\"} 0\n")).grade, Grade::good);
  EXPECT_EQ(check_backups({kAge, kAge}).found, "the last checked one is 5 hours old");
  EXPECT_EQ(check_backups({kAge}).found, "the last manual one is 5 hours old");
  EXPECT_EQ(check_backups({.is_expected = true}).grade, Grade::bad);
  EXPECT_EQ(check_backups({.age_ms = kAge, .shares_disk = true, .is_expected = true}).grade, Grade::bad);
  EXPECT_EQ(check_backups({.age_ms = kAge, .has_place = true, .place_age_ms = kAge}).grade, Grade::good);
  EXPECT_EQ(check_backups({.age_ms = kAge, .has_place = true}).grade, Grade::warning);
  EXPECT_EQ(check_backups({.age_ms = kAge, .has_place = true, .is_place_overdue = true}).grade, Grade::bad);
  EXPECT_EQ(check_backups({100 * kAge}).grade, Grade::warning);
  EXPECT_EQ(check_backups({.age_ms = kAge, .has_failed = true}).grade, Grade::warning);
  EXPECT_EQ(check_backups({.age_ms = kAge, .is_overdue = true}).grade, Grade::bad);
  EXPECT_EQ(check_backups({.age_ms = kAge, .is_unpruned = true}).grade, Grade::bad);
}

TEST(DoctorCopies, SaysWhenNoBackupHasTheNewestSnapshot) {
  EXPECT_EQ(backup_note({.age_ms = 1000}, 2000), "");
  EXPECT_EQ(backup_note({.age_ms = 3000}, 2000), "; no backup has the newest snapshot yet");
  EXPECT_EQ(backup_note({}, 2000), "; no backup has the newest snapshot yet");
}

TEST(DoctorCopies, NamesFormerStoresButNotTheLiveOneOrANeighbours) {
  const fs::path root = fs::canonical(::testing::TempDir()) / ("former-" + std::to_string(::getpid()));
  for (const char* store : {"disk/data", "disk/data.old", "hf/old/my data", "copy/data", "neighbour/data"}) {
    for (const char* part : {"keys", "records"}) fs::create_directories(root / store / part);
    ASSERT_TRUE(write_file(root / store / "keys/CURRENT", ""));
  }
  const auto named = [&] {
    std::vector<std::string> out;
    const auto is_ours = [](const std::string& path) { return path.ends_with("copy/data"); };
    for (const Check& each : check_former_stores(root / "hf", root / "hf/data", is_ours))
      out.push_back(each.mend.substr(each.mend.find(root.string()) + root.string().size()));
    return out;
  };
  EXPECT_TRUE(named().empty());
  fs::create_directory_symlink(root / "disk/data", root / "hf/data");
  EXPECT_EQ(named(), (std::vector<std::string>{"/copy/data", "/disk/data.old", "/hf/old/my data'"}));
  fs::remove_all(root);
}

}  // namespace
}  // namespace holdfast::doctor
