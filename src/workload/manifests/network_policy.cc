#include "workload/manifests/network_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

bool has_labels(const json::value& labels, const json::object& wanted) {
  return std::ranges::all_of(wanted, [&](const auto& each) { return json_member(labels, each.key()) == each.value(); });
}

bool isolates(const json::value& policy, const json::value& labels) {
  const json::array& types = json_items(policy, "policyTypes");
  if (!types.empty() && std::ranges::count(types, json::value("Ingress")) == 0) return false;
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

bool admits_addresses(const json::value& rule) {
  const auto is_range = [](const json::value& peer) { return json_member(peer, "ipBlock").is_object(); };
  return json_items(rule, "from").empty() || std::ranges::any_of(json_items(rule, "from"), is_range);
}

/// Policies add up, so the result is empty if any of them admits addresses.
std::string find_blocking_policy(const json::array& objects, const json::value& labels) {
  std::string out;
  for (const json::value& each : objects) {
    const json::value& spec = json_member(each, "spec");
    if (json_string(each, "kind") != "NetworkPolicy" || !isolates(spec, labels)) continue;
    if (std::ranges::any_of(json_items(spec, "ingress"), admits_addresses)) return "";
    out = kind_and_name(each);
  }
  return out;
}

}  // namespace

std::set<std::string> network_policy_warnings(const json::array& objects, const std::set<std::string>& services) {
  std::vector<json::object> selectors;
  for (const json::value& each : objects) {
    if (services.contains(kind_and_name(each))) selectors.push_back(json_object(json_member(each, "spec"), "selector"));
  }
  std::set<std::string> out;
  for (const json::value& each : objects) {
    const json::value& labels = field_at(pod_template_of(each), "metadata.labels");
    const auto selects = [&](const json::object& selector) {
      return !selector.empty() && has_labels(labels, selector);
    };
    if (std::ranges::none_of(selectors, selects)) continue;
    if (const std::string policy = find_blocking_policy(objects, labels); !policy.empty()) {
      out.insert(
          fmt::format("{} can block users' connections to {}, because the gateway is not a pod. Add an ingress "
                      "rule for the served port, without 'from' or with an 'ipBlock'",
                      policy, kind_and_name(each)));
    }
  }
  return out;
}

}  // namespace holdfast::workload
