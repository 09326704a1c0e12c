#include "workload/snapshots/next_action.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

using Phase = VolumeState::Phase;
using enum AgentAction;

struct PhaseRow {
  Phase phase;
  std::array<AgentAction, 6> by_demand;  ///< off, none, due, test, final, frozen
};

constexpr AgentFacts kRoutine{.has_followed_release = true};
constexpr std::array<PhaseRow, 7> kActions{{
    {Phase::unknown, {wait, enter_starting, enter_starting, enter_starting, save_final, stay_frozen}},
    {Phase::starting, {wait, wait, save, test, save_final, stay_frozen}},
    {Phase::serving, {wait, wait, save, test, save_final, stay_frozen}},
    {Phase::loading, {load, load, load, load, load, load}},
    {Phase::checking, {finish_restore, finish_restore, finish_restore, finish_restore, save_final, finish_restore}},
    {Phase::freezing, {resume, resume, resume, resume, save_final, stay_frozen}},
    {Phase::frozen, {resume, resume, resume, resume, save_final, stay_frozen}},
}};

TEST(NextAction, EachPhaseAndDemandHasItsAction) {
  for (const auto& [phase, actions] : kActions) {
    for (std::size_t demand = 0; demand < actions.size(); ++demand) {
      EXPECT_EQ(next_action(phase, static_cast<SnapshotDemand>(demand), kRoutine), actions.at(demand))
          << "phase " << static_cast<int>(phase) << ", demand " << demand;
    }
  }
}

TEST(NextAction, OnlyARestoreContinuesWithoutADemandOrAfterAHandover) {
  for (const auto& [phase, actions] : kActions) {
    const bool is_restoring = VolumeState{phase}.is_restoring();
    EXPECT_EQ(next_action(phase, {}, kRoutine), is_restoring ? actions[0] : wait);
    EXPECT_EQ(next_action(phase, SnapshotDemand::due, {.has_moved = true}), is_restoring ? actions[0] : delete_volumes);
  }
}

TEST(NextAction, AReleaseComesBeforeTheSchedule) {
  for (const SnapshotDemand demand : {SnapshotDemand::off, SnapshotDemand::due, SnapshotDemand::test}) {
    EXPECT_EQ(next_action(Phase::serving, demand, {}), follow_release);
    EXPECT_EQ(next_action(Phase::serving, demand, {.has_followed_release = true, .is_interrupted = true}), wait);
  }
}

TEST(NextAction, AHeldReleaseComesBeforeTheScheduleButNotBeforeAHandover) {
  constexpr AgentFacts kHolding{.has_followed_release = true, .holds_release = true};
  for (const SnapshotDemand demand : {SnapshotDemand::none, SnapshotDemand::due, SnapshotDemand::test})
    EXPECT_EQ(next_action(Phase::serving, demand, kHolding), admit_held);
  EXPECT_EQ(next_action(Phase::serving, SnapshotDemand::final, kHolding), save_final);
}

TEST(NextAction, VolumesCountAsServingOnceTheWorkloadHasServed) {
  EXPECT_EQ(next_action(Phase::starting, SnapshotDemand::due, {.has_followed_release = true, .has_served = true}),
            enter_serving);
}

}  // namespace
}  // namespace holdfast::workload
