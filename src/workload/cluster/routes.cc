#include "workload/cluster/routes.h"

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/ingress.h"
#include "workload/manifests/services.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

std::string cluster_ip_of(const json::array& applied, const std::string& name) {
  const json::value& service = find_object(applied, "Service/" + name);
  const json::value& reached = is_headless(service) ? find_object(applied, "Service/" + companion_name(name)) : service;
  return json_string(field_at(reached, "spec.clusterIP"));
}

}  // namespace

void keep_headless(ClusterRelease& release, const json::array& live) {
  for (json::value& each : release.objects) {
    if (json_string(field_at(each, "spec.clusterIP")).empty() && is_headless(find_object(live, kind_and_name(each))))
      object_at(each, "spec")["clusterIP"] = "None";
  }
}

std::map<std::string, std::string> service_addresses(const json::array& applied, const ClusterRelease& release) {
  std::map<std::string, std::string> out;
  for (const json::value& each : applied) {
    if (json_string(each, "kind") == "Service") out[name_of(each)] = cluster_ip_of(applied, name_of(each));
  }
  for (const auto& [port, service] : release.services) out[port] = cluster_ip_of(applied, service);
  return out;
}

std::vector<HttpRoute> resolve_routes(const json::array& applied, const ClusterRelease& release) {
  std::vector<HttpRoute> out;
  const Ingresses ingresses = read_ingresses(release.objects);
  for (const IngressRoute& each : ingresses.routes) {
    if (const auto address = IpAddress::parse(cluster_ip_of(applied, each.service)))
      out.push_back({each.host, each.path, each.is_exact, *address, each.port});
  }
  return out;
}

bool has_dropped_port(const json::array& applied, const std::vector<HttpRoute>& routes) {
  for (const json::value& service : applied) {
    const auto address = IpAddress::parse(json_string(field_at(service, "spec.clusterIP")));
    for (const HttpRoute& route : routes) {
      if (address == route.address && find_service_port(service, route.port) == 0) return true;
    }
  }
  return false;
}

json::array routes_to_json(const std::vector<HttpRoute>& routes) {
  json::array out;
  for (const HttpRoute& each : routes) {
    out.push_back(json::object{{"host", each.host},
                               {"path", each.path},
                               {"exact", each.is_exact},
                               {"address", each.address.text()},
                               {"port", each.port}});
  }
  return out;
}

std::vector<HttpRoute> routes_from_json(const json::array& routes) {
  std::vector<HttpRoute> out;
  for (const json::value& each : routes) {
    if (const auto address = IpAddress::parse(json_string(each, "address"))) {
      out.push_back({json_string(each, "host"), json_string(each, "path"), json_member(each, "exact") == true, *address,
                     static_cast<std::uint16_t>(json_number(each, "port"))});
    }
  }
  return out;
}

}  // namespace holdfast::workload
