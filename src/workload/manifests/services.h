// The Services to which the gateway sends connections.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "workload/manifests/release.h"

namespace holdfast::workload {

/// A published port of the agreement.
struct AgreedPort {
  std::string name;
  std::uint16_t number = 0;
  std::vector<std::string> https_hosts{};  ///< empty for a plain TCP port
};

bool is_headless(const boost::json::value& service);
/// The number of the Service's TCP port that has this name or number. 0 if the gateway can reach no such port.
std::uint16_t find_service_port(const boost::json::value& service, const boost::json::value& name_or_number);
/// "web:80, database:5432", for messages.
std::string list_service_ports(const boost::json::array& objects);

/// A headless Service has no address. The gateway reaches its pods through a companion Service of this name.
std::string companion_name(const std::string& service);
/// The release's objects with the companions, and without Ingresses and Secrets, which are not applied as they are.
boost::json::array applied_objects(const ClusterRelease& release);

/// Checks that each port leads to a Service with its number, or has Ingress routes. Errors: invalid
/// "workload.manifest".
Result<void> check_services(const ClusterRelease& release, const std::vector<AgreedPort>& ports);
/// Names the hosts and Services that requests will not reach, and the parts of Ingresses that have no effect.
std::vector<std::string> routing_warnings(const ClusterRelease& release, const std::vector<AgreedPort>& ports);

}  // namespace holdfast::workload
