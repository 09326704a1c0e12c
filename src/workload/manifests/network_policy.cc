#include "workload/manifests/network_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <vector>

#include "base/address.h"
#include "base/json_access.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/release.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// A rule can give a pod's port by its number or by its name.
struct PolicyPort {
  std::uint64_t number = 0;
  std::string name{}, protocol = "TCP";
};

bool has_labels(const json::value& labels, const json::object& wanted) {
  return std::ranges::all_of(wanted, [&](const auto& each) { return json_member(labels, each.key()) == each.value(); });
}

bool isolates(const json::value& policy, const json::value& labels, bool is_egress) {
  const json::array& types = json_items(policy, "policyTypes");
  if (types.empty() && is_egress && json_items(policy, "egress").empty()) return false;
  if (!types.empty() && std::ranges::count(types, json::value(is_egress ? "Egress" : "Ingress")) == 0) return false;
  const auto holds = [&labels](const json::value& expression) {
    const json::value& value = json_member(labels, json_string(expression, "key"));
    const std::string how = json_string(expression, "operator");
    if (is_among(how, "Exists DoesNotExist")) return value.is_null() != (how == "Exists");
    return (std::ranges::count(json_items(expression, "values"), value) > 0) == (how == "In");
  };
  const json::value& selector = json_member(policy, "podSelector");
  return has_labels(labels, json_object(selector, "matchLabels")) &&
         std::ranges::all_of(json_items(selector, "matchExpressions"), holds);
}

bool may_be_gateway(const json::value& peer) { return json_member(peer, "ipBlock").is_object(); }

bool may_be_dns(const json::value& peer) {
  const std::string space = json_string(field_at(peer, "namespaceSelector.matchLabels"), "kubernetes.io/metadata.name");
  return may_be_gateway(peer) ||
         (json_member(peer, "namespaceSelector").is_object() && (space.empty() || space == "kube-system"));
}

bool may_be_vault(const json::value& peer) {
  const auto covers = [](const json::value& cidr) {
    const auto range = AddressRange::parse(json_string(cidr));
    return range && range->contains(IpAddress::from_v4(0xc6120000)) &&
           range->contains(IpAddress::from_v4(0xc613ffff));  // 198.18.0.0/15
  };
  const json::value& block = json_member(peer, "ipBlock");
  return covers(json_member(block, "cidr")) && std::ranges::none_of(json_items(block, "except"), covers);
}

bool includes_port(const json::value& entry, const PolicyPort& port) {
  const std::string protocol = json_string(entry, "protocol");
  if ((protocol.empty() ? "TCP" : protocol) != port.protocol) return false;
  const json::value& given = json_member(entry, "port");
  if (!given.is_number()) return given.is_null() || json_string(given) == port.name;
  const std::uint64_t first = json_number(entry, "port");
  return first <= port.number && port.number <= std::max(first, json_number(entry, "endPort"));
}

/// The rules of all policies that select a pod, in one direction. They add up.
class PodRules {
 public:
  PodRules(const json::array& objects, const json::value& pod, bool is_egress) : peers_(is_egress ? "to" : "from") {
    for (const json::value& each : objects) {
      const json::value& spec = json_member(each, "spec");
      if (json_string(each, "kind") != "NetworkPolicy" || !isolates(spec, field_at(pod, "metadata.labels"), is_egress))
        continue;
      policy_ = kind_and_name(each);
      for (const json::value& rule : json_items(spec, is_egress ? "egress" : "ingress")) rules_.push_back(&rule);
    }
  }

  const std::string& policy() const { return policy_; }
  bool has_rules() const { return !rules_.empty(); }

  bool blocks(bool (*is_peer)(const json::value&), const PolicyPort& port) const {
    const auto is_port = [&port](const json::value& entry) { return includes_port(entry, port); };
    return !policy_.empty() && std::ranges::none_of(rules_, [&](const json::value* rule) {
      const json::array& peers = json_items(*rule, peers_);
      const json::array& ports = json_items(*rule, "ports");
      return (peers.empty() || std::ranges::any_of(peers, is_peer)) &&
             (ports.empty() || std::ranges::any_of(ports, is_port));
    });
  }

 private:
  std::string_view peers_;
  std::string policy_;  ///< any one of them
  std::vector<const json::value*> rules_;
};

/// The number is 0 if the pod has no port of the target's name.
PolicyPort target_port(const json::value& service_port, const json::value& pod) {
  PolicyPort out{json_number(service_port, "targetPort"), json_string(service_port, "targetPort")};
  if (out.number == 0 && out.name.empty()) out.number = json_number(service_port, "port");
  visit_fields(pod, fmt::format("{}.ports.*", kContainersPath),
               [&out](const std::string& /*path*/, const json::value& each) {
                 const PolicyPort own{json_number(each, "containerPort"), json_string(each, "name")};
                 if (out.name.empty() ? own.number == out.number : own.name == out.name) out = own;
               });
  return out;
}

std::vector<PolicyPort> served_ports_of(const json::value& pod, const json::array& objects, const ServedPorts& served) {
  constexpr std::size_t kPortsJudgedMax = 16;  // Each one is compared with every rule.
  std::vector<PolicyPort> out;
  for (const json::value& service : objects) {
    const json::value& spec = json_member(service, "spec");
    const json::object& selector = json_object(spec, "selector");
    if (selector.empty() || !has_labels(field_at(pod, "metadata.labels"), selector)) continue;
    const auto numbers = served.find(kind_and_name(service));
    if (numbers == served.end()) continue;
    for (const json::value& each : json_items(spec, "ports")) {
      if (out.size() < kPortsJudgedMax && numbers->second.contains(json_number(each, "port")) &&
          !is_among(json_string(each, "protocol"), "UDP SCTP"))
        out.push_back(target_port(each, pod));
    }
  }
  return out;
}

bool mounts_vault_secret(const json::value& pod) {
  return std::ranges::any_of(json_items(json_member(pod, "spec"), "volumes"), [](const json::value& volume) {
    return field_at(volume, "secret.secretName") == kVaultObjectName;
  });
}

}  // namespace

std::set<std::string> network_policy_warnings(const json::array& objects, const ServedPorts& served) {
  std::set<std::string> out;
  for (const json::value& each : objects) {
    const json::value& pod = pod_template_of(each);
    if (pod.is_null()) continue;
    const PodRules inbound(objects, pod, false), outbound(objects, pod, true);
    const std::vector<PolicyPort> ports = served_ports_of(pod, objects, served);
    for (const PolicyPort& port : ports) {
      if (port.number == 0 || !inbound.blocks(may_be_gateway, port)) continue;
      out.insert(
          fmt::format("{} can block users' connections to {}. Add an ingress rule for the pod's port {}, "
                      "without 'from' or with an 'ipBlock', because the gateway is not a pod",
                      inbound.policy(), kind_and_name(each), port.number));
    }
    const bool uses_vault = mounts_vault_secret(pod);
    // A database that may connect nowhere needs no names.
    if ((uses_vault || !ports.empty() || outbound.has_rules()) && outbound.blocks(may_be_dns, {53, "dns", "UDP"})) {
      out.insert(fmt::format("{} can block DNS for {}. Add an egress rule for port 53, with UDP and TCP",
                             outbound.policy(), kind_and_name(each)));
    }
    if (uses_vault && outbound.blocks(may_be_vault, {443})) {
      out.insert(
          fmt::format("{} can block the vault for {}. Add an egress rule for port 443 of the ipBlock 198.18.0.0/15",
                      outbound.policy(), kind_and_name(each)));
    }
  }
  return out;
}

}  // namespace holdfast::workload
