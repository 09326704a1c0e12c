#include "trustee/backup/policy.h"

#include <gtest/gtest.h>

#include "storage/memory.h"
#include "trustee/backup/state.h"

namespace holdfast::backups {
namespace {

constexpr UnixMillis kDayMs = 24 * kTickMs;
using Numbers = std::vector<std::uint64_t>;

Part taken(std::uint64_t number, UnixMillis day, bool has_passed = true) {
  return {std::to_string(number), number, day * kDayMs, "epoch", has_passed};
}

Numbers expired_before(UnixMillis day, const std::vector<Part>& all) {
  Numbers out;
  for (const Part& each : expired(all, last_good(all, all).value_or(Part()), day * kDayMs)) out.push_back(each.number);
  return out;
}

TEST(BackupPolicy, TheLastGoodBackupNeverExpires) {
  EXPECT_EQ(expired_before(2, {taken(1, 1), taken(2, 2), taken(3, 3)}), Numbers{1});
  EXPECT_EQ(expired_before(900, {taken(1, 1), taken(2, 2), taken(3, 3, false)}), (Numbers{1, 3}));
}

TEST(BackupPolicy, OnlyTheNewestFailedBackupStays) {
  EXPECT_EQ(expired_before(0, {taken(1, 1), taken(2, 2, false), taken(3, 3, false)}), Numbers{2});
}

TEST(BackupPolicy, RecordsWithoutTheirKeysAreNotGood) {
  const std::vector records{taken(1, 1), taken(2, 2)}, keys{taken(1, 1)};
  EXPECT_EQ(last_good(records, keys).value_or(Part()).number, 1u);
  EXPECT_FALSE(last_good(records, {}));
}

TEST(BackupPolicy, AWrongDateNeitherKeepsABackupNorEndsOthers) {
  EXPECT_EQ(expired_before(2, {taken(1, 900), taken(2, 2), taken(3, 9)}), Numbers{});
  EXPECT_EQ(expired_before(3, {taken(1, 900), taken(2, 2), taken(3, 9)}), (Numbers{1, 2}));
  EXPECT_EQ(expired_before(895, {taken(1, 900), taken(2, 2), taken(3, 902)}), Numbers{2});
}

TEST(BackupPolicy, IsDueDailyAndAfterARestoreOrAWrongClock) {
  const Part last = taken(1, 10);
  EXPECT_FALSE(is_due(last, "epoch", last.at + 23 * kTickMs, kDefaultKeepMs));
  EXPECT_TRUE(is_due(last, "epoch", last.at + kDayMs - 60'000, kDefaultKeepMs));
  EXPECT_TRUE(is_due(last, "epoch", last.at + 8 * kTickMs, kDayMs));
  EXPECT_TRUE(is_due(last, "another", last.at, kDefaultKeepMs));
  EXPECT_TRUE(is_due(last, "epoch", last.at - kDayMs, kDefaultKeepMs));
}

TEST(BackupState, OnlyATimerThatHasRunCanBeOverdue) {
  State state;
  state.manual_at = 12 * kDayMs;
  EXPECT_FALSE(state.health(900 * kDayMs).is_overdue);
  state.first_run_at = kDayMs;
  EXPECT_TRUE(state.health(3 * kDayMs).is_overdue);
  state.checked_at = state.oldest_at = 10 * kDayMs;
  EXPECT_FALSE(state.health(11 * kDayMs).is_overdue);
  EXPECT_TRUE(state.health(12 * kDayMs).is_overdue);
  EXPECT_TRUE(state.health(8 * kDayMs).is_overdue);
  EXPECT_FALSE(state.health(17 * kDayMs).is_unpruned);
  EXPECT_TRUE(state.health(18 * kDayMs).is_unpruned);
}

TEST(BackupState, TheStoreKeepsOnlyTheNewest) {
  const auto store = storage::open_memory();
  const State state{"series", 1, 2, 3, 4, 5, 6, "records", "keys", "oldest", "failure", {"/a", "/b"}, true};
  ASSERT_TRUE(save_state(*store, State()));
  ASSERT_TRUE(save_state(*store, state));
  EXPECT_TRUE(load_state(*store).value() == state);
  EXPECT_EQ(store->list_blobs("", "", 9)->size(), 1u);
}

}  // namespace
}  // namespace holdfast::backups
