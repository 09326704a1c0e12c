#include "workload/cluster/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <thread>

#include "base/hash.h"
#include "base/json_access.h"
#include "workload/cluster/routes.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr const char* kRecordName = "admission";
constexpr const char* kVolumeStateAnnotation = "holdfast.internal/snapshot-state";
constexpr std::chrono::milliseconds kEnforcedWithin{5000}, kProbeEvery{50};

// An update that leaves the spec alone is not checked. Otherwise the finalizers of an earlier release's pods could not
// be removed, and its Jobs would never end.
// The lists are not a parameter, because Kubernetes 1.34 keeps a stale parameter after the binding is recreated.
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
  variables:{lists}
  - name: containers
    expression: object.spec.containers + object.spec.?initContainers.orValue([])
  validations:
  - message: an image is not in an admitted release (revision {revision})
    expression: variables.containers.all(c, c.image in ['{snapshot_image}']{images})
  - message: the pod's template is not in an admitted release
    expression: object.metadata.?labels[?'{label}'].orValue('absent') in ['{no_template}']{templates}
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
)yaml";

std::set<std::string> string_set(const json::array& list) {
  std::set<std::string> out;
  for (const json::value& each : list) out.insert(json_string(each));
  return out;
}

/// A selector's list cannot be empty, so it always has a word that is neither an image nor a digest.
std::string admitted_list(const AdmissionRecord& record, std::set<std::string> AdmissionRecord::Release::*member) {
  std::set<std::string> all{kNoTemplate};
  for (const auto& each : record.releases) all.insert((each.second.*member).begin(), (each.second.*member).end());
  return fmt::format("{}", fmt::join(all, ","));
}

void read_progress(const json::value& state, AdmissionRecord& out) {
  out.applied = json_string(state, "applied");
  out.is_held = json_member(state, "held") == true;
  out.history.marks = string_set(json_items(state, "history"));
  out.predates_history = json_member(state, "predates_history") == true;
  out.left_claims = json_member(state, "left_claims") == true;
  if (!json_member(state, "history").is_null() || out.releases.empty()) return;
  // An earlier build applied every hook together with the other objects.
  out.predates_history = true;
  out.history.assume_installed();
  out.applied = out.ready.empty() ? out.releases.begin()->first : out.ready;
}

}  // namespace

json::array admission_objects(const std::string& workload, const AdmissionRecord& record) {
  // Each release has its own variables, because the length of one expression is limited.
  std::string lists, images, templates;
  const auto add_list = [&lists](const std::string& name, const std::set<std::string>& list, std::string& sum) {
    if (list.empty()) return;
    const json::value expression(json::serialize(json::value_from(list)));
    lists += fmt::format("\n  - name: {}\n    expression: {}", name, json::serialize(expression));
    sum += " + variables." + name;
  };
  for (std::size_t number = 0; const auto& each : record.releases) {
    add_list(fmt::format("images{}", ++number), each.second.images, images);
    add_list(fmt::format("templates{}", number), each.second.templates, templates);
  }
  std::string volumes = "has(v.";
  for (const char c : kAllowedVolumes) volumes += c == ' ' ? ") || has(v." : std::string(1, c);
  const auto objects = read_yaml_objects(fmt::format(
      kAdmissionYaml, fmt::arg("system", kSystemNamespace), fmt::arg("workload", workload),
      fmt::arg("snapshot_image", kSnapshotImage), fmt::arg("no_template", kNoTemplate),
      fmt::arg("label", kTemplateLabel), fmt::arg("volumes", volumes + ")"), fmt::arg("lists", lists),
      fmt::arg("images", images), fmt::arg("templates", templates), fmt::arg("revision", record.revision())));
  HF_ASSERT(objects.has_value());
  json::array out;
  for (const LocatedObject& each : *objects) out.push_back(each.object);
  out.push_back(record.object(workload));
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
  out.volume_state = json_string(field_at(found.front(), "metadata.annotations"), kVolumeStateAnnotation);
  out.routes = routes_from_json(json_items(state, "routes"));
  for (const auto& each : json_object(state, "services")) out.services[each.key()] = json_string(each.value());
  for (const auto& each : json_object(state, "releases")) {
    out.releases[each.key()] = {string_set(json_items(each.value(), "images")),
                                string_set(json_items(each.value(), "templates"))};
  }
  read_progress(state, out);
  return out;
}

json::value AdmissionRecord::object(const std::string& workload) const {
  json::object listed;
  for (const auto& [hash, each] : releases)
    listed[hash] =
        json::object{{"images", json::value_from(each.images)}, {"templates", json::value_from(each.templates)}};
  const json::object state{{"ready", ready},
                           {"services", json::value_from(services)},
                           {"routes", routes_to_json(routes)},
                           {"releases", std::move(listed)},
                           {"applied", applied},
                           {"held", is_held},
                           {"history", json::value_from(history.marks)},
                           {"predates_history", predates_history},
                           {"left_claims", left_claims}};
  json::value out = new_object("ConfigMap", kSystemNamespace, kRecordName);
  object_at(out, "data") = {{"workload", workload}, {"state", json::serialize(state)}};
  return out;
}

bool AdmissionRecord::admits(const std::string& template_label) const {
  return std::ranges::any_of(releases,
                             [&](const auto& each) { return each.second.templates.contains(template_label); });
}

std::string AdmissionRecord::stray_selector() const {
  return fmt::format("--selector={} notin ({})", kTemplateLabel, admitted_list(*this, &Release::templates));
}

std::string AdmissionRecord::revision() const {
  return label_value(sha256(admitted_list(*this, &Release::images) + admitted_list(*this, &Release::templates)))
      .substr(0, 12);
}

Result<void> AdmissionRecord::save(const Kubectl& kubectl) const {
  json::array changed;  // A binding that was edited by hand can fail to apply, which must not hold up a withdrawal.
  for (const json::value& each : admission_objects(kubectl.workload, *this)) {
    if (is_among(json_string(each, "kind"), "ValidatingAdmissionPolicy ConfigMap")) changed.push_back(each);
  }
  HF_CHECK(kubectl.apply(changed));
  return {};
}

bool AdmissionRecord::await_enforced(const Kubectl& kubectl) const {
  const auto until = std::chrono::steady_clock::now() + kEnforcedWithin;
  const std::string wanted = revision();
  while (std::chrono::steady_clock::now() < until) {
    const Result<std::string> probe = kubectl.run({"run", "probe", "--image=probe", "--dry-run=server"});
    if (!probe && probe.error().what.find(wanted) != std::string::npos) return true;
    std::this_thread::sleep_for(kProbeEvery);
  }
  return false;
}

Result<void> save_volume_state(const Kubectl& kubectl, const std::string& text) {
  HF_CHECK(kubectl.run({"annotate", "configmap", kRecordName, "--namespace", kSystemNamespace, "--overwrite",
                        fmt::format("{}={}", kVolumeStateAnnotation, text)}));
  return {};
}

Result<void> install_admission(const Kubectl& kubectl) {
  const std::string& name = kubectl.workload;
  if (name == "default" || name == kSystemNamespace || name.starts_with("kube-")) {
    return fail(Code::conflict, "workload.cluster", name,
                "a workload's name is its namespace, and this one is reserved; rename the workload");
  }
  HF_TRY(const AdmissionRecord record, AdmissionRecord::load(kubectl));
  HF_CHECK(kubectl.apply(admission_objects(name, record)));
  return {};
}

std::string pruned_kinds() {
  std::string out;
  for (const AllowedKind& each : kAllowedKinds) {
    if (each.kind != "PersistentVolumeClaim") out.append(out.empty() ? "" : ",").append(each.kind);
  }
  return out;
}

}  // namespace holdfast::workload
