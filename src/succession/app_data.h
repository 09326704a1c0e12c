// What becomes of the app's own data in a takeover.
#pragma once

#include "sealed/provenance/workload_spec.h"
#include "succession/takeover.h"

namespace holdfast::succession {

/// Warns of each part of that data which does not move, and returns those sentences. The log must have been copied.
Result<boost::json::array> warn_of_data_left_behind(const TakeoverOptions& options, const SuccessorDir& own);

/// The release in force of each workload, as far as the copied store has it.
std::map<std::string, sealed::WorkloadSpec> released_specs(const SuccessorDir& own);

/// Volumes that the old trustee still has after a handover.
struct OldVolumes {
  std::string workload, machine;
  std::vector<std::string> names;
  std::uint64_t snapshot = 0;  ///< the final one; 0 if the successor has none with these volumes
  bool is_restored = false, is_deleted = false;
};
/// Asks the successor's own server.
Result<std::vector<OldVolumes>> list_old_volumes(const ClientOptions& own_server);
/// Sets `is_deleted` from the old gateways' reports. With `deletes`, it first asks them to delete the restored volumes.
Result<void> settle_old_volumes(const TakeoverOptions& options, bool deletes, std::vector<OldVolumes>& all);

}  // namespace holdfast::succession
