// Which containers a restore or a load waits for, without I/O.
#pragma once

#include <chrono>
#include <set>

#include "sealed/provenance/workload_spec.h"
#include "workload/sandbox/container_state.h"

namespace holdfast::workload {

/// The container, and all that it depends on, directly or not.
std::set<std::string> with_dependencies(const sealed::WorkloadSpec& spec, const std::string& container);

/// The failing container that keeps `container` from running, which may be itself. Empty if there is none.
std::string find_blocker(const sealed::WorkloadSpec& spec, const std::vector<ContainerState>& states,
                         const std::string& container);

/// The containers that do not pass their health check, and still can.
std::vector<std::string> not_yet_healthy(const sealed::WorkloadSpec& spec, const std::vector<ContainerState>& states);

/// Those of `containers` that serve a published port, or that such a one depends on. It is all of them unless the
/// release says which container has each port.
std::vector<std::string> needed_for_ports(const sealed::WorkloadSpec& spec, std::vector<std::string> containers);

/// Five minutes, and the time that each health check takes to give its first result.
std::chrono::seconds time_to_start(const sealed::WorkloadSpec& spec);

}  // namespace holdfast::workload
