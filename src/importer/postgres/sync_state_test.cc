#include "importer/postgres/sync_state.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace holdfast::importer::postgres {
namespace {

constexpr UnixMillis kTestStart = 1'800'000'000'000, kTestHour = 3'600'000;

class SyncStateTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  SyncState begin(int hours, std::uint64_t erasures, std::uint64_t rows = 1) {
    const UnixMillis now = kTestStart + hours * kTestHour;
    const ServerBasis basis{key_.copy(), erasures, now, now - 24 * kTestHour};
    SyncState state = SyncState::open({.folder = folder_}, basis, [] {}).value();
    EXPECT_TRUE(state.select_source("table", "format", rows, false));
    return state;
  }
  /// Judges Ann's row, and stops where a crash during its upload would.
  static SentRow send(SyncState& state, std::string_view line) {
    SentRow sent{.has_values = true};
    EXPECT_EQ(state.judge("ann", "", line, sent).value(), SyncState::Verdict::send);
    EXPECT_TRUE(state.write_ahead());
    return sent;
  }
  Absence crash_while_sending(int hours, std::uint64_t erasures, std::string_view line) {
    SyncState state = begin(hours, erasures);
    return send(state, line).absence;
  }
  void store(std::string_view line) {
    SyncState state = begin(0, 0);
    EXPECT_TRUE(state.confirm_stored(send(state, line)));
    EXPECT_TRUE(state.finish(SyncState::Keep::none));
  }
  const std::string& folder() const { return folder_; }

 private:
  std::string folder_ = testing::TempDir() + "sync-state-XXXXXX";
  Key256 key_ = Key256::random();
};

TEST_F(SyncStateTest, a_stored_subject_is_never_created_again) {
  store("a");
  EXPECT_EQ(crash_while_sending(10'000, 7, "b"), Absence::erased);
}

TEST_F(SyncStateTest, an_unanswered_subject_is_doubtful_once_the_server_may_have_forgotten_an_erasure) {
  EXPECT_EQ(crash_while_sending(0, 0, "a"), Absence::creatable);
  EXPECT_EQ(crash_while_sending(23, 1, "a"), Absence::creatable);
  EXPECT_EQ(crash_while_sending(25, 0, "a"), Absence::creatable);
  EXPECT_EQ(crash_while_sending(25, 1, "a"), Absence::doubtful);
}

TEST_F(SyncStateTest, a_rejected_subject_stays_new) {
  {
    SyncState state = begin(0, 0);
    send(state, "a");
    EXPECT_TRUE(state.finish(SyncState::Keep::none));
  }
  EXPECT_EQ(crash_while_sending(25, 1, "a"), Absence::creatable);
}

TEST_F(SyncStateTest, a_row_that_changes_back_after_a_crash_is_sent) {
  store("a");
  crash_while_sending(1, 0, "b");
  SyncState state = begin(2, 0);
  SentRow sent;
  EXPECT_EQ(state.judge("ann", "", "a", sent).value(), SyncState::Verdict::send);
}

TEST_F(SyncStateTest, marks_survive_a_torn_append_and_a_table_that_moves_into_a_file) {
  store("a");
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder())) {
    if (file.is_regular_file()) std::ofstream(file.path(), std::ios::app) << std::string(32, '\0') << "torn";
  }
  SyncState state = begin(1, 0, 1'500'000);
  SentRow sent;
  EXPECT_EQ(state.judge("ann", "", "a", sent).value(), SyncState::Verdict::unchanged);
  EXPECT_EQ(state.judge(" ann", "", "a", sent).value(), SyncState::Verdict::duplicate);
}

TEST_F(SyncStateTest, the_tables_grow_beyond_the_count) {
  for (const auto expected : {SyncState::Verdict::send, SyncState::Verdict::unchanged}) {
    SyncState state = begin(0, 0);
    for (int i = 0; i < 10'000; ++i) {
      SentRow sent{.has_values = true};
      ASSERT_EQ(state.judge(std::to_string(i), "", "a", sent).value(), expected);
      ASSERT_TRUE(state.confirm_stored(sent));
    }
    EXPECT_EQ(state.deleted_rows(), 0u);
    EXPECT_TRUE(state.finish(SyncState::Keep::none));
  }
  EXPECT_EQ(begin(0, 0).deleted_rows(), 10'000u);
}

}  // namespace
}  // namespace holdfast::importer::postgres
