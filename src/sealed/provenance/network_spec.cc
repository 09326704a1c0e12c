#include "sealed/provenance/network_spec.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/address.h"
#include "base/plain.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::sealed {
namespace {

constexpr std::size_t kNetworkNamesMax = 32, kPortNameBytesMax = 64;

std::unexpected<Error> bad_network(std::string where, std::string what) {
  return fail(Code::invalid, "workload.spec.malformed", std::move(where), std::move(what));
}

/// Unlike a host name, a name from a Compose file can have underscores.
bool is_alias(const std::string& alias) {
  std::string name = dns_name(alias);
  if (name == "localhost" || name == "holdfast.internal") return false;
  std::ranges::replace(name, '_', 'x');
  return is_host_name(name);
}

Result<void> check_aliases(const WorkloadSpec& spec) {
  std::map<std::string, std::string> owners;
  for (const ContainerSpec& each : spec.containers) owners.emplace(dns_name(each.name), each.name);
  for (const ContainerSpec& each : spec.containers) {
    const std::string where = "containers." + each.name + ".aliases";
    if (each.network.aliases.size() > kNetworkNamesMax || !std::ranges::all_of(each.network.aliases, is_alias)) {
      return bad_network(where,
                         "expected at most 32 DNS names with letters, digits, '-', '_' and '.', other than localhost "
                         "and holdfast.internal");
    }
    for (const std::string& alias : each.network.aliases) {
      const std::string& owner = owners.emplace(dns_name(alias), each.name).first->second;
      if (owner != each.name) return bad_network(where, fmt::format("'{}' already names container '{}'", alias, owner));
    }
  }
  return {};
}

}  // namespace

bool has_bridge(const WorkloadSpec& spec) {
  return !spec.containers.empty() && spec.containers.front().network.is_bridged;
}

std::string dns_name(std::string name) {
  for (char& each : name) {
    if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
  }
  return name;
}

const ContainerSpec* container_of_port(const WorkloadSpec& spec, const std::string& port) {
  for (const ContainerSpec& each : spec.containers) {
    if (spec.containers.size() == 1 || std::ranges::count(each.network.ports, port) > 0) return &each;
  }
  return nullptr;
}

Result<void> check_network(const WorkloadSpec& spec) {
  std::set<std::string> ports;
  for (const ContainerSpec& each : spec.containers) {
    if (each.network.is_bridged != has_bridge(spec))
      return bad_network("network", "all containers must have the same network");
    for (const std::string& port : each.network.ports) {
      if (!has_bridge(spec)) {
        return bad_network(
            "ports", "this needs 'network: bridge'. In a shared network, the container that listens serves a port");
      }
      if (port.empty() || port.size() > kPortNameBytesMax || !is_plain_line(port) || !ports.insert(port).second ||
          ports.size() > kNetworkNamesMax) {
        return bad_network("ports", "expected at most 32 names of the agreement's ports, each with one container");
      }
    }
  }
  return check_aliases(spec);
}

Result<void> check_port_is_served(const WorkloadSpec& spec, const std::string& port) {
  if (!has_bridge(spec) || container_of_port(spec, port)) return {};
  return bad_network(
      "ports",
      fmt::format(
          "no container serves the agreement's port '{0}'; add 'ports: {{{0}: CONTAINER}}' to the workload file",
          port));
}

}  // namespace holdfast::sealed
