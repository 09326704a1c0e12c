#include "workload/snapshots/next_action.h"

namespace holdfast::workload {

AgentAction next_action(VolumeState::Phase phase, std::optional<SnapshotDemand> demand, const AgentFacts& facts) {
  using enum AgentAction;
  using Phase = VolumeState::Phase;
  if (phase == Phase::loading) return load;
  // This attempt fails and is logged, so that the successor does not wait for it.
  if (phase == Phase::checking) return demand == SnapshotDemand::final ? save_final : finish_restore;
  if (facts.has_moved) return delete_volumes;
  if (!demand) return wait;
  if (demand == SnapshotDemand::frozen) return stay_frozen;
  if (demand == SnapshotDemand::final) return save_final;
  if (phase == Phase::freezing || phase == Phase::frozen) return resume;
  if (!facts.has_followed_release) return follow_release;
  if (facts.is_interrupted || demand == SnapshotDemand::off) return wait;
  if (phase == Phase::unknown) return enter_starting;
  if (phase == Phase::starting && facts.has_served) return enter_serving;
  // Its snapshot also meets the schedule's demand.
  if (facts.holds_release) return admit_held;
  return demand == SnapshotDemand::due ? save : demand == SnapshotDemand::test ? test : wait;
}

}  // namespace holdfast::workload
