// A container's place in its workload's network (docs/move-in/workload-network.md).
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::sealed {

struct ContainerSpec;
struct WorkloadSpec;

struct NetworkSpec {
  bool is_bridged = false;  ///< It has an address of its own. This is the same for all containers of a release.
  std::vector<std::string> aliases{};
  std::vector<std::string> ports{};  ///< the agreement's names of the ports that it serves on the bridge
  bool operator==(const NetworkSpec&) const = default;
};

bool has_bridge(const WorkloadSpec& spec);
/// In lower case, because DNS ignores case.
std::string dns_name(std::string name);
/// The container that lists the port, or else the only container. Null if there is none.
const ContainerSpec* container_of_port(const WorkloadSpec& spec, const std::string& port);

/// Errors: invalid "workload.spec.malformed".
Result<void> check_network(const WorkloadSpec& spec);
/// Fails if the release has a bridge, and no container for this agreed port. Errors: as check_network.
Result<void> check_port_is_served(const WorkloadSpec& spec, const std::string& port);

}  // namespace holdfast::sealed
