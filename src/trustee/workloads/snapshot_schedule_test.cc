#include "trustee/workloads/snapshot_schedule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <boost/describe/enum_to_string.hpp>

namespace holdfast::trustee {
namespace {

using namespace std::chrono_literals;

constexpr UnixMillis kDay = 86'400'000, kStart = 1000 * kDay;

struct SnapshotScheduleTest : testing::Test {
  SnapshotScheduleTest() {
    instance.started_at = newest.at = kStart;
    newest.until = kStart + 7 * kDay;
    newest.workload = plan.workloads.emplace_back().name = "site";
    plan.workloads[0].snapshots = terms;
  }
  std::string_view demand(UnixMillis after) const {
    return boost::describe::enum_to_string(schedule.demand(1, instance, terms, &newest, kStart + after, moment), "");
  }
  void save(std::string_view result) {
    schedule.note_begun(1, moment);
    schedule.note_ended(1, result, kStart + kDay, moment);
  }
  std::size_t kept(UnixMillis after, UnixMillis restored_at = 0) const {
    vault::SnapshotHeader of_earlier_release = newest;
    --of_earlier_release.version;
    return snapshots_to_keep({newest, of_earlier_release}, plan, kStart + after, {restored_at}).size();
  }

  agreement::SnapshotTerms terms{24h, 7 * 24h};
  agreement::Plan plan;
  ledger::Workloads::Instance instance;
  vault::SnapshotHeader newest;
  SnapshotSchedule schedule;
  SnapshotSchedule::Moment moment{1h};
};

TEST_F(SnapshotScheduleTest, IsDueByAgeOrReleaseAndPausesAfterAFailure) {
  EXPECT_EQ(demand(kDay - 1), "none");
  EXPECT_EQ(demand(kDay), "due");
  instance.version = 2;
  EXPECT_EQ(demand(1000), "none");
  EXPECT_EQ(demand(60'000), "due");
  save("failed");
  EXPECT_EQ(demand(kDay + 1000), "none");
  schedule.ask(1);
  EXPECT_EQ(demand(kDay + 1000), "due");
}

TEST_F(SnapshotScheduleTest, ATestIsDueByAgeOrReleaseAndAfterAFailure) {
  vault::SnapshotHeader tested = newest;
  const auto is_due = [&](const SnapshotSchedule::LastTest& last, UnixMillis after) {
    return schedule.is_test_due(1, instance, terms, &newest, last, kStart + after);
  };
  EXPECT_FALSE(is_due({}, 0));
  terms.test_every = 72h;
  EXPECT_TRUE(is_due({}, 0));
  EXPECT_FALSE(is_due({&tested, kStart, false}, 1));
  ++newest.id;
  EXPECT_TRUE(is_due({&tested, kStart, false}, 1));
  EXPECT_FALSE(is_due({&tested, kStart, true}, 3 * kDay - 1));
  EXPECT_TRUE(is_due({&tested, kStart, true}, 3 * kDay));
  ++instance.version;
  EXPECT_FALSE(is_due({}, 0)) << "the release has no snapshot yet";
  ++newest.version;
  EXPECT_TRUE(is_due({&tested, kStart, true}, 1));
  schedule.note_tested(1, {.result = "skipped", .at = kStart});
  EXPECT_FALSE(is_due({}, 60'000));
  EXPECT_TRUE(is_due({}, 900'000));
}

TEST_F(SnapshotScheduleTest, AFinalSnapshotCountsOnlyInItsOwnFreeze) {
  schedule.note_begun(1, moment);
  schedule.freeze(moment);
  EXPECT_FALSE(schedule.may_be_final(1, moment));
  EXPECT_EQ(demand(0), "final");
  save("final");
  EXPECT_EQ(demand(0), "frozen");
  moment += 1min;
  EXPECT_EQ(demand(0), "none");
  schedule.freeze(moment);
  EXPECT_EQ(demand(0), "final");
  save("failed");
  EXPECT_TRUE(schedule.has_failed_final(1));
  EXPECT_EQ(demand(0), "none");
}

TEST_F(SnapshotScheduleTest, TheShorterTermApplies) {
  EXPECT_EQ(kept(7 * kDay - 1), 2U);
  plan.workloads[0].snapshots = {24h, 30 * 24h};
  EXPECT_EQ(kept(7 * kDay), 0U);
  plan.workloads[0].snapshots = {24h, 48h};
  EXPECT_EQ(kept(2 * kDay), 0U);
  plan.workloads[0].snapshots.reset();
  EXPECT_EQ(kept(0), 0U);
}

TEST_F(SnapshotScheduleTest, MarkedSnapshotsEvictNoGoodOne) {
  std::vector<vault::SnapshotHeader> all(40, newest);
  for (vault::SnapshotHeader& each : all) each.is_marked = &each != &all.back();
  const auto left = snapshots_to_keep(all, plan, kStart, {});
  ASSERT_EQ(left.size(), 3U);
  EXPECT_FALSE(left.back().is_marked);
}

TEST_F(SnapshotScheduleTest, KeepsEachHourOfADayAndThenOneADay) {
  constexpr UnixMillis kHour = kDay / 24;
  std::vector<vault::SnapshotHeader> all;
  UnixMillis now = kStart;
  for (std::uint64_t id = 1; id <= 240; ++id, now += kHour) {
    vault::SnapshotHeader next = newest;
    next.id = id;
    next.at = now;
    next.until = now + 7 * kDay;
    next.version = id <= 100 ? 1 : 2;
    all.insert(all.begin(), next);
    all = snapshots_to_keep(all, plan, now, {.tested = {200}});
  }
  EXPECT_EQ(all.at(23).id, 217U);
  EXPECT_GE(all.front().at - all.back().at, 6 * kDay);
  EXPECT_LE(all.size(), 24U + 7 + 2);
  for (const std::uint64_t id : {100U, 200U})
    EXPECT_EQ(std::ranges::count(all, id, &vault::SnapshotHeader::id), 1) << id;
  all.front().is_marked = true;
  const auto left = snapshots_to_keep(all, plan, now + 30 * kDay, {.keep_last = {newest.workload}});
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left.front().id, 239U);
  EXPECT_TRUE(snapshots_to_keep(all, plan, now + 30 * kDay, {}).empty());
}

TEST_F(SnapshotScheduleTest, ASlowSnapshotStretchesItsIntervalUnlessItIsTheFirst) {
  terms.every = 5min;
  for (const UnixMillis interval : {300'000, 1'200'000}) {
    schedule.note_begun(1, moment);
    schedule.note_ended(1, "saved", kStart + 60'000, moment + 1min);
    EXPECT_EQ(demand(interval - 1), "none");
    EXPECT_EQ(demand(interval), "due");
  }
  EXPECT_EQ(schedule.age_max_ms(1, terms), 1'260'000);
}

TEST_F(SnapshotScheduleTest, AStepOfTheClockDuringASnapshotKeepsItsInterval) {
  terms.every = 5min;
  save("saved");
  schedule.note_begun(1, moment);
  schedule.note_ended(1, "saved", kStart + kDay, moment + 1s);
  EXPECT_EQ(demand(300'000), "due");
}

TEST_F(SnapshotScheduleTest, ALateRecoveryKeepsTheNewestUntilItIsRestored) {
  EXPECT_EQ(kept(21 * kDay, kStart + 20 * kDay), 1U);
  EXPECT_EQ(kept(27 * kDay, kStart + 20 * kDay), 0U);
  newest.restored_at = kStart + kDay;
  EXPECT_EQ(kept(21 * kDay, kStart + 20 * kDay), 1U);
  newest.restored_at = kStart + 21 * kDay;
  EXPECT_EQ(kept(21 * kDay, kStart + 20 * kDay), 0U);
}

}  // namespace
}  // namespace holdfast::trustee
