#include "workload/snapshots/awaited.h"

namespace holdfast::workload {

std::set<std::string> with_dependencies(const sealed::WorkloadSpec& spec, const std::string& container) {
  std::set<std::string> out{container};
  for (std::size_t before = 0; before < out.size();) {
    before = out.size();
    for (const sealed::ContainerSpec& each : spec.containers) {
      if (!out.contains(each.name)) continue;
      for (const auto& other : each.depends_on) out.insert(other.first);
    }
  }
  return out;
}

std::string find_blocker(const sealed::WorkloadSpec& spec, const std::vector<ContainerState>& states,
                         const std::string& container) {
  const auto own = std::ranges::find(states, container, &ContainerState::name);
  if (own == states.end()) return {};
  const std::set<std::string> needed =
      own->state == "waiting" ? with_dependencies(spec, container) : std::set{container};
  const auto found = std::ranges::find_if(states, [&needed](const ContainerState& each) {
    return needed.contains(each.name) && each.readiness == Readiness::failed;
  });
  return found == states.end() ? "" : found->name;
}

std::vector<std::string> not_yet_healthy(const sealed::WorkloadSpec& spec, const std::vector<ContainerState>& states) {
  std::vector<std::string> out;
  for (const sealed::ContainerSpec& each : spec.containers) {
    const auto found = std::ranges::find(states, each.name, &ContainerState::name);
    if (each.health.command.empty() || found == states.end()) continue;
    if (found->state != "running" && found->state != "finished" && found->state != "failed") out.push_back(each.name);
  }
  return out;
}

std::vector<std::string> needed_for_ports(const sealed::WorkloadSpec& spec, std::vector<std::string> containers) {
  std::set<std::string> needed;
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (!each.network.ports.empty()) needed.merge(with_dependencies(spec, each.name));
  }
  if (!needed.empty()) std::erase_if(containers, [&needed](const std::string& each) { return !needed.contains(each); });
  return containers;
}

std::chrono::seconds time_to_start(const sealed::WorkloadSpec& spec) {
  std::chrono::seconds out = std::chrono::minutes(5);
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (!each.health.command.empty()) out += std::chrono::seconds(each.health.start_period_s + each.health.interval_s);
  }
  return out;
}

}  // namespace holdfast::workload
