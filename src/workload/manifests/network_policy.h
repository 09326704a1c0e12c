#pragma once

#include <boost/json/value.hpp>
#include <set>
#include <string>

namespace holdfast::workload {

/// The gateway is not a pod, so a NetworkPolicy that admits only pods blocks it while the rollout succeeds. Names the
/// pods behind `services`, each as Service/NAME, to which that applies. Port numbers and address ranges are not judged.
std::set<std::string> network_policy_warnings(const boost::json::array& objects, const std::set<std::string>& services);

}  // namespace holdfast::workload
