#include "workload/manifests/services.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/ingress.h"
#include "workload/manifests/network_policy.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::size_t kPortsListedMax = 50;

bool has_companion(const json::value& service) {
  const json::value& spec = json_member(service, "spec");
  return is_headless(service) && !json_object(spec, "selector").empty() && !json_items(spec, "ports").empty();
}

/// It lacks `publishNotReadyAddresses`, which is meant for the pods' peers and not for users.
json::value companion_of(const json::value& service) {
  json::object spec, metadata;
  for (const auto& each : json_object(service, "spec")) {
    if (is_among(each.key(), "selector ports")) spec[each.key()] = each.value();
  }
  metadata["name"] = companion_name(name_of(service));
  return json::object{{"apiVersion", "v1"}, {"kind", "Service"}, {"metadata", metadata}, {"spec", spec}};
}

std::string service_of(const ClusterRelease& release, const AgreedPort& port) {
  const auto named = release.services.find(port.name);
  return "Service/" + (named == release.services.end() ? port.name : named->second);
}

bool has_service(const ClusterRelease& release, const AgreedPort& port) {
  return find_service_port(find_object(release.objects, service_of(release, port)), port.number) != 0;
}

bool has_route(const std::vector<IngressRoute>& routes, const std::string& host) {
  return std::ranges::any_of(routes, [&](const IngressRoute& each) { return each.matches(host); });
}

/// Ports can have different audiences, and an Ingress cannot choose among them.
void note_shared_route(const IngressRoute& route, const std::vector<AgreedPort>& ports,
                       std::set<std::string>& warnings) {
  std::vector<std::string> names;
  for (const AgreedPort& port : ports) {
    if (std::ranges::any_of(port.https_hosts, [&route](const std::string& host) { return route.matches(host); }))
      names.push_back(port.name);
  }
  if (names.size() < 2) return;
  warnings.insert(
      fmt::format("{}: Service/{} is served on each of the ports {}, in place of their own Services. To separate them, "
                  "give each port and rule its own host",
                  route.ingress, route.service, fmt::join(names, ", ")));
}

}  // namespace

bool is_headless(const json::value& service) {
  return json_string(service, "kind") == "Service" && field_at(service, "spec.clusterIP") == "None";
}

std::uint16_t find_service_port(const json::value& service, const json::value& name_or_number) {
  if (is_headless(service) && !has_companion(service)) return 0;
  for (const json::value& each : json_items(json_member(service, "spec"), "ports")) {
    const std::uint64_t number = json_number(each, "port");
    if (is_among(json_string(each, "protocol"), "UDP SCTP") || number > UINT16_MAX) continue;
    if (name_or_number == (name_or_number.is_string() ? json_member(each, "name") : json::value(number)))
      return static_cast<std::uint16_t>(number);
  }
  return 0;
}

std::string list_service_ports(const json::array& objects) {
  std::vector<std::string> out;
  for (const json::value& object : objects) {
    for (const json::value& port : json_items(json_member(object, "spec"), "ports")) {
      if (out.size() == kPortsListedMax) break;
      out.push_back(fmt::format("{:.64}:{}", name_of(object), json_number(port, "port")));
      if (const std::string name = json_text(port, "name"); !name.empty()) out.back() += fmt::format(" ({:.64})", name);
      if (is_headless(object) && !has_companion(object)) out.back() += " without a selector";
    }
  }
  return fmt::format("{}", fmt::join(out, ", "));
}

std::string companion_name(const std::string& service) {
  return fmt::format("{:.40}-gateway-{:.8}", service, to_hex(sha256(service).view()));
}

json::array applied_objects(const ClusterRelease& release) {
  json::array out;
  for (const json::value& each : release.objects) {
    if (!is_among(json_string(each, "kind"), "Ingress Secret")) out.push_back(each);
    if (has_companion(each) && find_object(release.objects, "Service/" + companion_name(name_of(each))).is_null())
      out.push_back(companion_of(each));
  }
  return out;
}

Result<void> check_services(const ClusterRelease& release, const std::vector<AgreedPort>& ports) {
  for (const auto& [port, service] : release.services) {
    if (std::ranges::count(ports, port, &AgreedPort::name) > 0) continue;
    return fail(Code::invalid, "workload.manifest", "services." + to_plain(port.substr(0, 64)),
                "the agreement publishes no port of this name");
  }
  const Ingresses ingresses = read_ingresses(release.objects);
  if (!ingresses.access_controls.empty()) {
    return fail(Code::invalid, "workload.manifest", ingresses.access_controls.front(),
                "Holdfast does not enforce this access control, so the route would be open to everybody. Omit the "
                "Ingress, or serve it on a port 'to: staff' and remove the annotation");
  }
  const std::vector<IngressRoute>& routes = ingresses.routes;
  const auto is_routed = [&routes](const std::string& host) { return has_route(routes, host); };
  for (const AgreedPort& port : ports) {
    const bool may_use_routes = !port.https_hosts.empty() && !release.services.contains(port.name);
    if (has_service(release, port) || (may_use_routes && std::ranges::any_of(port.https_hosts, is_routed))) continue;
    std::string why = fmt::format(
        "this published port needs a {} with TCP port {}, but the release has [{}]. Change the Service, or name "
        "another under 'services' in the workload file",
        to_plain(service_of(release, port).substr(0, 100)), port.number, list_service_ports(release.objects));
    if (may_use_routes) why += fmt::format(". Or give an Ingress the host {}", fmt::join(port.https_hosts, " or "));
    if (may_use_routes && !routes.empty()) why += fmt::format("; {} has {}", routes[0].ingress, routes[0].host);
    if (port.https_hosts.empty() && !routes.empty()) why += ". An Ingress applies only to a port with 'https'";
    return fail(Code::invalid, "workload.manifest", "services." + port.name, why);
  }
  return {};
}

std::vector<std::string> routing_warnings(const ClusterRelease& release, const std::vector<AgreedPort>& ports) {
  const Ingresses ingresses = read_ingresses(release.objects);
  std::set<std::string> out(ingresses.warnings.begin(), ingresses.warnings.end()), hosts;
  ServedPorts served;
  for (const AgreedPort& port : ports) {
    hosts.insert(port.https_hosts.begin(), port.https_hosts.end());
    if (has_service(release, port)) {
      served[service_of(release, port)].insert(port.number);
      continue;
    }
    for (const std::string& host : port.https_hosts) {
      if (!has_route(ingresses.routes, host))
        out.insert(fmt::format("port '{}': no Ingress has a rule for {}, so its requests fail", port.name, host));
    }
  }
  for (const IngressRoute& route : ingresses.routes) {
    if (hosts.empty()) {
      out.insert(route.ingress + " has no effect, because none of the workload's ports has 'https' in the agreement");
    } else if (std::ranges::none_of(hosts, [&route](const std::string& host) { return route.matches(host); })) {
      out.insert(fmt::format("{}: the host {} gets no requests, because the agreement's HTTPS ports have only {}",
                             route.ingress, route.host, fmt::join(hosts, ", ")));
    } else {
      served["Service/" + route.service].insert(route.port);
      note_shared_route(route, ports, out);
    }
  }
  out.merge(network_policy_warnings(release.objects, served));
  return {out.begin(), out.end()};
}

}  // namespace holdfast::workload
