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
  /// Under runc, these containers do not wait for one that has become unhealthy, unless they are tasks.
  std::set<std::string> ignoring_health{};
  bool operator==(const RunLimits&) const = default;
};

}  // namespace holdfast::workload
