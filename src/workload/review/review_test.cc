#include "workload/review/review.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "workload/review/difference.h"
#include "workload/review/summary.h"

namespace holdfast::workload {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using enum FileChange::Kind;

class ReviewTest : public ::testing::Test {
 protected:
  static void put(const std::string& path, const std::string& content, unsigned mode = 0644) {
    fs::create_directories(fs::path(path).parent_path());
    ASSERT_TRUE(write_file(path, content, mode));
  }
  void put_both(const std::string& path, const std::string& was, const std::string& now) const {
    put(before + path, was);
    put(after + path, now);
  }
  TreeChanges compared(const TreeLimits& limits = {}) const { return compare_trees({before}, {after}, limits, {}); }

  TemporaryFolder folder = TemporaryFolder::create(fs::temp_directory_path()).value();
  const std::string before = folder.path() + "/before", after = folder.path() + "/after";
};

TEST_F(ReviewTest, ContentsModesAndTypesCountButTimesDoNot) {
  put_both("/same", "a", "a");
  fs::last_write_time(after + "/same", fs::file_time_type());
  put_both("/edited", "a", "b");
  fs::last_write_time(after + "/edited", fs::last_write_time(before + "/edited"));
  put(before + "/tool", "a");
  put(after + "/tool", "a", 0755);
  put(before + "/was-folder/inner", "a");
  fs::create_symlink("/etc", after + "/was-folder");
  EXPECT_THAT(compared().changes,
              ElementsAre(FileChange{"/edited", changed}, FileChange{"/tool", changed, true},
                          FileChange{"/was-folder", added}, FileChange{"/was-folder/inner", removed}));
  EXPECT_EQ(compared().files, 4U);
  EXPECT_THAT(compared().left_out, IsEmpty());
  EXPECT_THAT(compared({.changes = 2}).left_out, ElementsAre(HasSubstr("limit of 2 changes")));
}

TEST_F(ReviewTest, AnUnreadableLayerHidesNoChange) {
  put_both("/edited", "a", "b");
  put(folder.path() + "/layer", "not a tar file");
  const ImageTree was{before, std::vector<std::string>()}, now{after, {{folder.path() + "/layer"}}};
  EXPECT_THAT(compare_trees(was, now, {}, {}).changes, ElementsAre(FileChange{"/edited", changed}));
}

TEST_F(ReviewTest, ADifferenceIsPlainTextAndFollowsNoLink) {
  put_both("/script", std::string("one\0\ntwo\n", 9), std::string("one\0\n\x1b[2Jtwo\r\n", 14));
  EXPECT_EQ(describe_difference(before, after, "/script"), "@@ -1,2 +1,2 @@\n one?\n-two\n+?[2Jtwo␍\n");
  put(folder.path() + "/host/key", "secret\n");
  put(before + "/etc/key", "old\n");
  fs::create_symlink(folder.path() + "/host", after + "/etc");
  fs::create_symlink(folder.path() + "/host/key", after + "/link");
  for (const char* path : {"/etc", "/etc/key", "/link"})
    EXPECT_THAT(describe_difference(before, after, path), Not(HasSubstr("secret")));
  EXPECT_EQ(read_in_image(after, "/etc/key", 100), "");
  put_both("/program", std::string(64, '\0'), std::string(65, '\0'));
  EXPECT_EQ(describe_difference(before, after, "/program"), "[binary content, which is not shown]\n");
  put(after + "/long", std::string(kDifferenceBytesMax, '\n'));
  EXPECT_THAT(describe_difference(before, after, "/long"), HasSubstr("[the rest is not shown"));
}

TEST(EarlierImage, ANewContainerIsComparedLikeOneWithTheSameImage) {
  const Hash app = sha256("app"), next = sha256("next"), database = sha256("database");
  const sealed::WorkloadSpec serving{{{"app", app}, {"db", database}}};
  const sealed::WorkloadSpec spec{
      {{"migrate", next}, {"app", next}, {"replica", database}, {"cache", sha256("cache")}}};
  std::vector<std::optional<Hash>> found(spec.containers.size());
  std::ranges::transform(spec.containers, found.begin(),
                         [&](const auto& each) { return earlier_image(each, serving, spec); });
  EXPECT_EQ(found, (std::vector<std::optional<Hash>>{app, app, database, std::nullopt}));
}

TEST(ReviewSummary, ReadsThePackagesOfDpkgAndApk) {
  NamedValues packages;
  add_packages(
      "Package: php\nStatus: install ok installed\nVersion: 8.2\nDescription: x\n Version: 1\n\n"
      "Package: gone\nStatus: deinstall ok config-files\nVersion: 1\n\nC:Q1x=\nP:musl\nV:1.2.5-r0\nA:x86_64",
      packages);
  EXPECT_EQ(packages, (NamedValues{{"musl", "1.2.5-r0"}, {"php", "8.2"}}));
}

TEST(ReviewSummary, MergesFoldersUntilTheyFitAndSaysWhatItCuts) {
  const TreeChanges files{
      {{"/a/b/1", added, true}, {"/a/c/2", removed}, {"/a/c/d/3", added, true}, {"/4\n", changed, true}}};
  using Folder = protocol::ChangedFolder;
  EXPECT_EQ(summarise({}, {}, files, 4).folders.size(), 4U);
  const protocol::ImageChanges two = summarise({}, {}, files, 2);
  EXPECT_THAT(two.folders, ElementsAre(Folder{"/", 0, 1, 0}, Folder{"/a", 2, 0, 1}));
  EXPECT_THAT(two.left_out, ElementsAre("Not listed: 1 more of the new programs."));
  EXPECT_THAT(summarise({}, {}, files, 1).folders, ElementsAre(Folder{"/", 2, 1, 1}));
  EXPECT_EQ(summarise({}, {}, files, 3).programs.back(), "/4?");
}

}  // namespace
}  // namespace holdfast::workload
