#include "workload/sandbox/container_names.h"

#include <fmt/format.h>
#include <netinet/in.h>

namespace holdfast::workload {

std::string host_name_of(const sealed::ContainerSpec& container, const std::string& workload) {
  if (!container.hostname.empty()) return container.hostname;
  return (container.network.is_bridged ? container.name : workload).substr(0, 63);
}

ContainerNames::ContainerNames(std::string workload, sealed::WorkloadSpec spec,
                               std::map<std::string, IpAddress> addresses)
    : workload_(std::move(workload)), spec_(std::move(spec)), addresses_(std::move(addresses)) {
  if (!sealed::has_bridge(spec_)) add(workload_, IpAddress::from_v4(INADDR_LOOPBACK));
  for (const sealed::ContainerSpec& each : spec_.containers) {
    add(each.name, addresses_.at(each.name));
    for (const std::string& alias : each.network.aliases) add(alias, addresses_.at(each.name));
  }
  // Host names need not be unique, so they come last.
  for (const sealed::ContainerSpec& each : spec_.containers)
    add(host_name_of(each, workload_), addresses_.at(each.name));
}

void ContainerNames::add(const std::string& name, const IpAddress& address) {
  if (by_dns_name_.emplace(sealed::dns_name(name), address).second) names_.push_back(name);
}

std::optional<IpAddress> ContainerNames::find(const std::string& name) const {
  const auto found = by_dns_name_.find(name);
  return found == by_dns_name_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<IpAddress> ContainerNames::addresses_of(const std::string& port) const {
  if (!sealed::has_bridge(spec_))
    return {IpAddress::from_v4(INADDR_LOOPBACK), IpAddress::parse("::1").value_or(IpAddress{})};
  if (const sealed::ContainerSpec* server = sealed::container_of_port(spec_, port))
    return {addresses_.at(server->name)};
  std::vector<IpAddress> out;
  if (port.find_first_not_of("0123456789") != std::string::npos) return out;
  // A trial has no agreement that says which name has this number.
  for (const bool serves : {true, false}) {
    for (const sealed::ContainerSpec& each : spec_.containers) {
      if (each.network.ports.empty() != serves) out.push_back(addresses_.at(each.name));
    }
  }
  return out;
}

std::string ContainerNames::hosts_file(const sealed::ContainerSpec& container) const {
  if (!sealed::has_bridge(spec_))
    return fmt::format("127.0.0.1 localhost {}\n::1 ip6-localhost\n", fmt::join(names_, " "));
  const std::string own = host_name_of(container, workload_);
  std::string out =
      fmt::format("127.0.0.1 localhost\n::1 ip6-localhost\n{} {}\n", addresses_.at(container.name).text(), own);
  for (const std::string& name : names_) {
    if (name != own) out += fmt::format("{} {}\n", by_dns_name_.at(sealed::dns_name(name)).text(), name);
  }
  return out;
}

}  // namespace holdfast::workload
