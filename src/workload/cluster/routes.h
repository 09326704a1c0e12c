// Resolves a release's published ports and Ingress routes to the addresses that the cluster gave its Services.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "workload/host/http_route.h"
#include "workload/manifests/release.h"

namespace holdfast::workload {

/// Kubernetes accepts a manifest that drops `clusterIP: None`, but keeps the Service headless. This marks such Services
/// as the `live` ones are, so that they keep their companions.
void keep_headless(ClusterRelease& release, const boost::json::array& live);

/// Cluster IPs, by the name of a published port. `applied` has the Services as the cluster returned them.
std::map<std::string, std::string> service_addresses(const boost::json::array& applied, const ClusterRelease& release);
std::vector<HttpRoute> resolve_routes(const boost::json::array& applied, const ClusterRelease& release);
/// True if one of the applied Services has dropped a port to which `routes` lead.
bool has_dropped_port(const boost::json::array& applied, const std::vector<HttpRoute>& routes);

boost::json::array routes_to_json(const std::vector<HttpRoute>& routes);
std::vector<HttpRoute> routes_from_json(const boost::json::array& routes);

}  // namespace holdfast::workload
