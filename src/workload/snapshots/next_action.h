// Decides what the snapshot agent does next, without I/O.
#pragma once

#include <optional>

#include "workload/host/snapshot_store.h"
#include "workload/snapshots/state.h"

namespace holdfast::workload {

/// The agent asks again after the actions from `load` on. The others end its step.
enum class AgentAction : std::uint8_t {
  wait,
  finish_restore,
  delete_volumes,  ///< if the successor asks for it
  stay_frozen,
  save_final,
  save,
  test,
  admit_held,  ///< It takes the snapshots and the rehearsal for which the release in force waits.
  load,
  resume,          ///< A handover was cancelled.
  follow_release,  ///< It takes the snapshot before a new release, and lets the containers run.
  enter_starting,
  enter_serving,
};

struct AgentFacts {
  bool has_moved = false;             ///< The service has moved to a successor.
  bool has_followed_release = false;  ///< in this step
  bool is_interrupted = false;        ///< A release is announced, or a stop is requested.
  bool has_served = false;            ///< The workload has started completely, or has answered a client.
  bool holds_release = false;         ///< The release in force waits for this instance, and an attempt is due.
};

/// `demand` is empty until the server has stated one since the last snapshot or test.
AgentAction next_action(VolumeState::Phase phase, std::optional<SnapshotDemand> demand, const AgentFacts& facts);

}  // namespace holdfast::workload
