#pragma once

#include <set>
#include <string>

namespace holdfast::workload {

/// What of a release must not run, because of a restore or a handover.
struct RunLimits {
  bool is_held = false;             ///< Only `running` runs.
  std::set<std::string> running{};  ///< containers, as a release's volumes name them
  bool is_restoring = false;        ///< A cluster creates the claims of its stopped StatefulSets.
  /// The marks of the JobHistory of the restored volumes.
  std::set<std::string> finished_jobs{};
  bool operator==(const RunLimits&) const = default;
};

}  // namespace holdfast::workload
