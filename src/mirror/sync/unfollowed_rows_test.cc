#include "mirror/sync/unfollowed_rows.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "base/process.h"

namespace holdfast::mirror {
namespace {

struct RowsOfAPlaceholder : ::testing::Test {
  static constexpr std::int64_t kPosts = 7;
  workload::TemporaryFolder folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  State state = State::open(folder.path()).value();
  UnfollowedRows rows{state, kPosts};

  void SetUp() override { state.run("INSERT INTO checks (subject, since) VALUES ('leaving', ?)", {now()}); }
  void TearDown() override { EXPECT_TRUE(state.commit()); }

  void add_series(int count) {
    rows.begin();
    for (int row = 0; row < count; ++row)
      if (rows.watches("0")) rows.note_new(std::to_string(row), "0");
  }
  void follow(int count) {
    for (int row = 0; row < count; ++row) rows.note_followed(std::to_string(row));
  }
};

TEST_F(RowsOfAPlaceholder, LowerTheOutcomeUntilEachIsFollowed) {
  add_series(200);
  follow(199);
  EXPECT_TRUE(has_unfollowed_rows(state, "leaving"));
  follow(200);
  EXPECT_FALSE(has_unfollowed_rows(state, "leaving"));
}

TEST_F(RowsOfAPlaceholder, ALongSeriesTakesBoundedSpaceAndStillLowersTheOutcome) {
  add_series(5000);
  EXPECT_EQ(state.value("SELECT count(*) FROM unfollowed").number, 201);
  follow(5000);
  EXPECT_TRUE(has_unfollowed_rows(state, "leaving"));
  rows.begin();
  EXPECT_TRUE(rows.watches("0"));
}

TEST_F(RowsOfAPlaceholder, DoNotExpireDuringACheck) {
  add_series(1);
  expire_unfollowed_rows(state, now() + 1);
  EXPECT_TRUE(has_unfollowed_rows(state, "leaving"));
  state.run("DELETE FROM checks");
  expire_unfollowed_rows(state, now() + 1);
  EXPECT_EQ(state.value("SELECT count(*) FROM unfollowed").number, 0);
}

}  // namespace
}  // namespace holdfast::mirror
