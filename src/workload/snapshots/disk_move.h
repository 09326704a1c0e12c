// Volumes on a disk that machines attach in turn (docs/move-in/restore.md). All of this applies only under runc.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "workload/snapshots/lifecycle.h"

namespace holdfast::workload {

/// `mounts` has the mount point of each machine's current volumes, and `mount` is that of `folder` here. A machine
/// with volumes of its own is compared only with itself. Errors: unavailable "workload.volumes.unmounted".
Result<void> check_mount(const std::map<std::string, std::string>& mounts, const std::string& machine,
                         const std::string& folder, const std::string& mount);
/// The same with the facts of the server and of this machine. The folder need not exist.
Result<void> require_mounted(SnapshotStore& store, const std::string& machine, const std::string& volumes_folder);

/// Calls `prepare` once no other machine runs on these volumes, and keeps in its result where they come from.
/// Errors: conflict "workload.running".
Result<VolumeState> follow_move(const SnapshotSetup& setup, const RestoreRequest& request,
                                const std::function<Result<VolumeState>()>& prepare);

/// Tells the server where the volumes are, which fences their former machine. Call it after the instance's start is
/// logged, and before a container starts.
Result<void> claim_volumes(SnapshotSetup& setup, const std::string& volumes_folder);

}  // namespace holdfast::workload
