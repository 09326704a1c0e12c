#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace holdfast::workload {

/// The ports to which the gateway connects, by Service/NAME.
using ServedPorts = std::map<std::string, std::set<std::uint64_t>>;

/// Names the pods that NetworkPolicies cut off from the gateway, DNS or the vault, although their rollout can succeed.
/// The addresses of the gateway and of DNS are unknown here, so any `ipBlock` counts as including them.
std::set<std::string> network_policy_warnings(const boost::json::array& objects, const ServedPorts& served);

}  // namespace holdfast::workload
