#include "workload/manifests/adapt.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>

#include "base/json_access.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

void adapt_service(json::value& service, std::vector<std::string>& notices) {
  if (!json_member(service, "spec").is_object()) return;
  json::object& spec = object_at(service, "spec");
  std::set<std::string> dropped;
  for (const char* key : {"allocateLoadBalancerNodePorts", "externalTrafficPolicy", "healthCheckNodePort",
                          "loadBalancerClass", "loadBalancerIP", "loadBalancerSourceRanges"}) {
    if (spec.erase(key) > 0) dropped.insert(key);
  }
  if (json_member(spec, "externalIPs") == json::array()) spec.erase("externalIPs");
  if (json_member(spec, "ports").is_array()) {
    for (json::value& port : spec["ports"].get_array()) {
      if (port.is_object() && port.get_object().erase("nodePort") > 0) dropped.insert("nodePort");
    }
  }
  const std::string type = json_string(spec, "type");
  if (!is_among(type, "LoadBalancer NodePort")) return;
  spec["type"] = "ClusterIP";
  notices.push_back(fmt::format("{}: the type {} becomes ClusterIP{}{}. The agreement's ports decide who can connect",
                                kind_and_name(service), type, dropped.empty() ? "" : ", without ",
                                fmt::join(dropped, ", ")));
}

/// Many charts ask for a token by default, although their app never uses it.
void drop_api_token(json::value& object, std::vector<std::string>& notices) {
  const AllowedKind* const kind = allowed_kind_of(object);
  if (!kind || field_at(pod_template_of(object), "spec.automountServiceAccountToken") != true) return;
  object_at(object, fmt::format("{}.spec", kind->pod_template))["automountServiceAccountToken"] = false;
  notices.push_back(kind_and_name(object) +
                    ": automountServiceAccountToken becomes false, so its pods cannot use the Kubernetes API");
}

/// The first name of the form SERVICE.`space` in `text` whose Service is among `objects`.
std::string find_service_name(const std::string& text, const std::string& space, const json::array& objects) {
  const std::string suffix = fmt::format(".{}", space);
  if (text.find(suffix) == std::string::npos) return "";
  for (const json::value& each : objects) {
    if (json_string(each, "kind") != "Service") continue;
    for (const char* end : {".svc", ":", "/", "\""}) {
      if (text.find(name_of(each) + suffix + end) != std::string::npos) return name_of(each) + suffix;
    }
  }
  return "";
}

}  // namespace

std::vector<std::string> adapt_objects(json::array& objects, const std::string& workload) {
  std::vector<std::string> notices;
  std::set<std::string> spaces;
  for (json::value& each : objects) {
    if (json_string(each, "kind") == "Service") adapt_service(each, notices);
    drop_api_token(each, notices);
    const std::string space = json_string(field_at(each, "metadata.namespace"));
    if (space.empty() || space == workload) continue;
    object_at(each, "metadata")["namespace"] = workload;
    if (spaces.insert(space).second) notices.push_back(fmt::format("the namespace '{}' becomes '{}'", space, workload));
  }
  spaces.insert("default");  // Helm renders with this one, also for a chart that omits it from the metadata.
  for (const json::value& each : objects) {
    const std::string text = json::serialize(each);
    for (const std::string& space : spaces) {
      if (text.find(fmt::format(R"("kubernetes.io/metadata.name":"{}")", space)) != std::string::npos) {
        notices.push_back(
            fmt::format("{} selects the namespace '{}', which has none of the pods; render with --namespace {}",
                        kind_and_name(each), space, workload));
      }
      if (const std::string name = find_service_name(text, space, objects); !name.empty()) {
        notices.push_back(fmt::format("{} contains the name {}, which will not resolve; render with --namespace {}",
                                      kind_and_name(each), name, workload));
      }
    }
  }
  return notices;
}

}  // namespace holdfast::workload
