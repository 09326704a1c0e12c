// The control groups that runc creates for containers, by their names.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::workload {

/// Under control groups v2, runc creates a container's group beside its caller's. The only process of a unit with
/// Delegate= therefore moves one level down, so that the unit's limits and status cover the containers.
void make_room_for_cgroups();
/// A killed runc leaves its container's control groups behind. The kernel refuses to remove a group that has processes.
void remove_cgroups(const std::vector<std::string>& names);
/// Under control groups v1, the processes of a gateway that was killed during a pause end only when they are thawed.
void thaw_cgroups(const std::vector<std::string>& names);
/// Runs `work` while the groups are frozen, but thaws them after `longest`. Returns true if they were frozen
/// throughout.
Result<bool> while_frozen(const std::vector<std::string>& names, std::chrono::milliseconds longest,
                          const std::function<Result<void>()>& work);

}  // namespace holdfast::workload
