// The doctor's checks of backups and of forgotten stores.
#pragma once

#include <filesystem>

#include "server/doctor/doctor.h"
#include "trustee/backup/state.h"

namespace holdfast::doctor {

backups::Health backup_health_in(const std::string& metrics);
Check check_backups(const backups::Health& health);
/// The end of a line about a workload's newest snapshot. It is empty if a backup has that snapshot.
std::string backup_note(const backups::Health& health, UnixMillis snapshot_age_ms);

/// Searches the working directory, its parent and that of `data`, two levels deep. A store is reported if it is inside
/// the working directory, if it is named like `data`.old, or if `is_ours` says so.
std::vector<Check> check_former_stores(const std::filesystem::path& workdir, const std::filesystem::path& data,
                                       const std::function<bool(const std::string&)>& is_ours);

}  // namespace holdfast::doctor
