// What happens to the volumes while no container runs: before an instance starts, and after a handover.
#pragma once

#include "workload/snapshots/data.h"

namespace holdfast::workload {

struct RestoreRequest {
  std::uint64_t snapshot = 0;  ///< 0: the newest good one
  bool is_declined = false;    ///< The workload starts with the volumes that exist, or with empty ones.
  std::string secrets_folder;
  std::string archives_folder;   ///< gets the missing images, whose import verifies them
  bool is_scratch = false;       ///< The copy serves nobody.
  std::uint32_t held_after = 0;  ///< while the release in force is held, the version that starts in its place
};

/// Returns the entry of the last restore that replaced a machine, or 0.
using ReplacedAt = std::function<Result<std::uint64_t>(const std::string& machine)>;
/// `all` has the newest first. If `wanted` is 0, the newest good one is chosen, unless another machine has data that
/// no restore has replaced.
Result<SnapshotInfo> choose_snapshot(const std::vector<SnapshotInfo>& all, std::uint64_t wanted,
                                     const ReplacedAt& replaced_at);

/// Decides whether the instance begins with a restore, and then fetches the missing images and secrets. It discards
/// what an interrupted restore wrote. Errors: "workload.restore.*"; those of the store.
Result<VolumeState> prepare_volumes(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                    const RestoreRequest& request);

/// Deletes what an interrupted restore or load wrote.
Result<void> discard_unfinished(const SnapshotSetup& setup, const VolumeState& state);

/// Checks that `spec` can restore the snapshot, and fetches the missing images and secrets.
Result<VolumeState> begin_restore(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                  const SnapshotInfo& snapshot, const RestoreRequest& request);

/// True if the successor may still ask for the volumes' deletion.
bool awaits_deletion(const VolumeState& state);
/// Deletes the volumes of the last snapshot if the successor asks for it. True once that is done and reported.
Result<bool> delete_volumes_if_asked(const SnapshotSetup& setup, const VolumeState& state);

}  // namespace holdfast::workload
