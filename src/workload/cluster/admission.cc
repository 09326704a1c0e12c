#include "workload/cluster/admission.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr const char* kRecordName = "admission";

// An update that leaves the spec alone is not checked. Otherwise the finalizers of an earlier release's pods could not
// be removed, and its Jobs would never end.
constexpr std::string_view kAdmissionYaml = R"yaml(
apiVersion: v1
kind: Namespace
metadata:
  name: {system}
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: Namespace
metadata:
  name: "{workload}"
  labels:
    pod-security.kubernetes.io/enforce: baseline
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: holdfast
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "{workload}"
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [pods, pods/ephemeralcontainers]
  matchConditions:
  - name: changed
    expression: oldObject == null || object.spec != oldObject.spec
  variables:
  - name: containers
    expression: object.spec.containers + object.spec.?initContainers.orValue([])
  validations:
  - message: an image is not in an admitted release
    expression: variables.containers.all(c, c.image in params.data.images.split(','))
  - message: the pod's template is not in an admitted release
    expression: object.metadata.?labels[?'{label}'].orValue('absent') in params.data.templates.split(',')
  - message: debug containers are not allowed
    expression: size(object.spec.?ephemeralContainers.orValue([])) == 0
  - message: each container must drop NET_RAW
    expression: variables.containers.all(c, 'NET_RAW' in c.?securityContext.?capabilities.?drop.orValue([]))
  - message: a volume is of a kind that is not allowed
    expression: object.spec.?volumes.orValue([]).all(v, {volumes})
  - message: a pod gets no credentials for the Kubernetes API
    expression: >-
      object.spec.?volumes.orValue([]).all(v, v.?projected.?sources.orValue([]).all(s, !has(s.serviceAccountToken)))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: holdfast
spec:
  policyName: holdfast
  validationActions: [Deny]
  paramRef:
    name: {record}
    namespace: {system}
    parameterNotFoundAction: Deny
)yaml";

std::set<std::string> string_set(const json::array& list) {
  std::set<std::string> out;
  for (const json::value& each : list) out.insert(json_string(each));
  return out;
}

/// A selector's list cannot be empty, so it always has a word that is neither an image nor a digest.
std::string admitted_list(const AdmissionRecord& record, std::set<std::string> AdmissionRecord::Release::*member) {
  std::set<std::string> all{"NONE"};
  for (const auto& each : record.releases) all.insert((each.second.*member).begin(), (each.second.*member).end());
  return fmt::format("{}", fmt::join(all, ","));
}

}  // namespace

json::array admission_objects(const std::string& workload) {
  std::string volumes = "has(v.";
  for (const char c : kAllowedVolumes) volumes += c == ' ' ? ") || has(v." : std::string(1, c);
  const auto objects = read_yaml_objects(fmt::format(
      kAdmissionYaml, fmt::arg("system", kSystemNamespace), fmt::arg("workload", workload),
      fmt::arg("label", kTemplateLabel), fmt::arg("volumes", volumes + ")"), fmt::arg("record", kRecordName)));
  HF_ASSERT(objects.has_value());
  json::array out;
  for (const LocatedObject& each : *objects) out.push_back(each.object);
  return out;
}

Result<AdmissionRecord> AdmissionRecord::load(const Kubectl& kubectl) {
  HF_TRY(const json::array found,
         kubectl.objects({"get", "configmap", kRecordName, "--namespace", kSystemNamespace, "--ignore-not-found"}));
  AdmissionRecord out;
  if (found.empty()) return out;
  const json::value& data = json_member(found.front(), "data");
  if (json_string(data, "workload") != kubectl.workload) {
    return fail(
        Code::conflict, "workload.cluster", kubectl.kubeconfig,
        "this cluster runs workload '" + json_text(data, "workload") + "'; each workload needs a cluster of its own");
  }
  boost::system::error_code damaged;  // Then nothing is admitted until the release in force is applied again.
  const json::value state = json::parse(json_string(data, "state"), damaged);
  out.ready = json_string(state, "ready");
  for (const auto& each : json_object(state, "services")) out.services[each.key()] = json_string(each.value());
  for (const auto& each : json_object(state, "releases")) {
    out.releases[each.key()] = {string_set(json_items(each.value(), "images")),
                                string_set(json_items(each.value(), "templates"))};
  }
  return out;
}

json::value AdmissionRecord::object(const std::string& workload) const {
  json::object listed;
  for (const auto& [hash, each] : releases)
    listed[hash] =
        json::object{{"images", json::value_from(each.images)}, {"templates", json::value_from(each.templates)}};
  const json::object state{{"ready", ready}, {"services", json::value_from(services)}, {"releases", std::move(listed)}};
  json::value out = new_object("ConfigMap", kSystemNamespace, kRecordName);
  object_at(out, "data") = {{"workload", workload},
                            {"images", admitted_list(*this, &Release::images)},
                            {"templates", admitted_list(*this, &Release::templates)},
                            {"state", json::serialize(state)}};
  return out;
}

std::string AdmissionRecord::stray_selector() const {
  return fmt::format("--selector={} notin ({})", kTemplateLabel, admitted_list(*this, &Release::templates));
}

Result<void> install_admission(const Kubectl& kubectl) {
  const std::string& name = kubectl.workload;
  if (name == "default" || name == kSystemNamespace || name.starts_with("kube-")) {
    return fail(Code::conflict, "workload.cluster", name,
                "a workload's name is its namespace, and this one is reserved; rename the workload");
  }
  HF_TRY(const AdmissionRecord record, AdmissionRecord::load(kubectl));
  json::array objects = admission_objects(name);
  objects.push_back(record.object(name));
  HF_CHECK(kubectl.apply(objects));
  return {};
}

std::string pruned_kinds() {
  std::string out = "Secret";
  for (const AllowedKind& each : kAllowedKinds) {
    if (each.kind != "PersistentVolumeClaim") out.append(",").append(each.kind);
  }
  return out;
}

}  // namespace holdfast::workload
