#include "workload/cluster/rollout.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/cluster/admission.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

bool has_condition(const json::value& object, std::string_view type, std::string_view status = "True") {
  return std::ranges::any_of(json_items(json_member(object, "status"), "conditions"), [&](const json::value& each) {
    return json_string(each, "type") == type && json_string(each, "status") == status;
  });
}

/// After a rollback, a Deployment keeps the failed release's condition until it makes progress. Only the condition's
/// message says which ReplicaSet it is about.
bool has_outdated_failure(const json::value& deployment, const json::array& replica_sets) {
  std::string message;
  for (const json::value& each : json_items(json_member(deployment, "status"), "conditions")) {
    if (json_string(each, "type") == "Progressing") message = json_string(each, "message");
  }
  return std::ranges::any_of(replica_sets, [&](const json::value& each) {
    return message.find('"' + name_of(each) + '"') != std::string::npos &&
           label_of(each, kTemplateLabel) != label_of(pod_template_of(deployment), kTemplateLabel);
  });
}

/// A StatefulSet does not replace a pod that never became ready ("Forced rollback" in its documentation).
bool blocks_stateful_set(const json::value& pod, const ConfinedRelease& release) {
  return !label_of(pod, "statefulset.kubernetes.io/pod-name").empty() && !has_condition(pod, "Ready") &&
         !release.templates.contains(label_of(pod, kTemplateLabel));
}

bool may_run(const json::value& object, const RunLimits& limits) {
  return !limits.is_held || std::ranges::any_of(limits.running, [&](const std::string& each) {
    return parse_container_path(each).object == kind_and_name(object);
  });
}

/// Server-side apply removes only fields that it has set, and `Recreate` forbids the default `rollingUpdate`. This
/// intermediate form sets that field. It is paused, so that no new pod starts beside the old ones.
json::value before_recreate(json::value deployment) {
  object_at(deployment, "spec")["paused"] = true;
  object_at(deployment, "spec.strategy")["type"] = "RollingUpdate";
  object_at(deployment, "spec.strategy.rollingUpdate") = {{"maxSurge", 0}, {"maxUnavailable", "100%"}};
  return deployment;
}

bool is_recreated(const json::value& object) {
  return field_at(object, "spec.strategy.type") == "Recreate" &&
         field_at(object, "spec.strategy.rollingUpdate").is_null();
}

bool is_hook_config_map(const json::value& object) {
  return is_hook(object) && json_string(object, "kind") == "ConfigMap";
}

}  // namespace

Progress progress_of(const json::value& object) {
  if (json_string(object, "kind") == "Job") {
    return has_condition(object, "Failed")     ? Progress::failed
           : has_condition(object, "Complete") ? Progress::done
                                               : Progress::running;
  }
  const json::value& status = json_member(object, "status");
  if (json_member(status, "observedGeneration") != field_at(object, "metadata.generation")) return Progress::running;
  const std::uint64_t wanted = json_number(json_member(object, "spec"), "replicas");
  const auto has_all = [&](const char* count) { return json_number(status, count) == wanted; };
  if (has_all("replicas") && has_all("updatedReplicas") && has_all("availableReplicas")) return Progress::done;
  return has_condition(object, "Progressing", "False") ? Progress::failed : Progress::running;
}

const json::value* find_same_object(const json::array& objects, const json::value& like) {
  const json::value& found = find_object(objects, kind_and_name(like));
  return found.is_null() ? nullptr : &found;
}

json::array with_scaled_replicas(json::array objects, const json::array& live) {
  std::set<std::string> targets;
  for (const json::value& each : objects) {
    const json::value& target = field_at(each, "spec.scaleTargetRef");
    targets.insert(json_string(target, "kind") + "/" + json_string(target, "name"));
  }
  for (json::value& each : objects) {
    if (!targets.contains(kind_and_name(each)) || field_at(each, "spec.replicas") == 0) continue;
    const std::uint64_t replicas = json_number(json_member(find_same_object(live, each), "spec"), "replicas");
    if (replicas > 0) object_at(each, "spec")["replicas"] = replicas;
  }
  return objects;
}

Result<void> try_release(const Kubectl& kubectl, const ConfinedRelease& release) {
  json::array objects = release.objects;
  for (json::value& each : objects) {
    if (is_recreated(each)) each = before_recreate(each);
    if (!is_job(each) && !is_hook_config_map(each)) continue;
    // The existing object may be immutable, so a new one is tried under another name of the same length.
    std::string name = name_of(each);
    name.front() = name.front() == '0' ? '1' : '0';
    object_at(each, "metadata")["name"] = name;
  }
  HF_CHECK(kubectl.apply(objects, true));
  return {};
}

Result<json::array> apply_objects(const Kubectl& kubectl, const json::array& objects) {
  if (objects.empty()) return objects;
  const bool needs_maps = std::ranges::any_of(objects, is_hook_config_map);
  HF_TRY(const json::array live,
         kubectl.objects({"get", needs_maps ? "configmaps,deployments,statefulsets" : "deployments,statefulsets"}));
  const json::array scaled = with_scaled_replicas(objects, live);
  json::array switched;
  for (const json::value& each : scaled) {
    const json::value* const old = find_same_object(live, each);
    if (!old) continue;
    if (is_recreated(each) && !is_recreated(*old)) switched.push_back(before_recreate(each));
    if (is_hook_config_map(each) && json_member(*old, "immutable") == true &&
        label_of(*old, kReleaseLabel) != label_of(each, kReleaseLabel))
      HF_CHECK(kubectl.run({"delete", kind_and_name(each), "--ignore-not-found", "--timeout=20s"}));
  }
  HF_CHECK(kubectl.apply(switched));
  return kubectl.apply(scaled);
}

Result<json::array> apply_release(const Kubectl& kubectl, const ConfinedRelease& release) {
  HF_TRY(const json::array live, kubectl.objects({"get", "pods"}));
  HF_TRY(json::array applied, apply_objects(kubectl, release.objects));
  for (const json::value& pod : live) {
    if (blocks_stateful_set(pod, release))
      HF_CHECK(kubectl.run({"delete", kind_and_name(pod), "--ignore-not-found", "--wait=false"}));
  }
  return applied;
}

Result<Progress> rollout_progress(const Kubectl& kubectl, const ConfinedRelease& release) {
  constexpr const char* kAwaitedKinds = "Deployment,StatefulSet,Job";
  HF_TRY(const json::array live, kubectl.objects({"get", kAwaitedKinds}));
  std::map<std::string, Progress> found;
  json::array replica_sets;
  for (const json::value& each : live) {
    Progress& progress = found[kind_and_name(each)] = progress_of(each);
    if (progress != Progress::failed || json_string(each, "kind") != "Deployment") continue;
    if (replica_sets.empty()) {
      HF_TRY(replica_sets, kubectl.objects({"get", "replicasets"}));
    }
    if (has_outdated_failure(each, replica_sets)) progress = Progress::running;
  }
  Progress out = Progress::done;
  for (const json::value& each : release.objects) {
    if (!is_among(json_string(each, "kind"), kAwaitedKinds, ',')) continue;
    out = std::max(out, found.try_emplace(kind_and_name(each), Progress::failed).first->second);
  }
  for (const json::value& each : release.transient) {  // An earlier build started these hooks with the other objects.
    const json::value* const job = is_job(each) ? find_same_object(live, each) : nullptr;
    if (job && run_of(*job).empty() && label_of(*job, kReleaseLabel) == label_of(each, kReleaseLabel))
      out = std::max(out, progress_of(*job));
  }
  return out;
}

ConfinedRelease limit_release(ConfinedRelease release, const RunLimits& limits) {
  for (json::value& each : std::exchange(release.objects, json::array())) {
    const std::string kind = json_string(each, "kind");
    if (kind == "Job" && limits.is_held) continue;
    if (kind == "CronJob" && limits.is_held) object_at(each, "spec")["suspend"] = true;
    if (is_among(kind, "Deployment StatefulSet") && !may_run(each, limits)) object_at(each, "spec")["replicas"] = 0;
    release.objects.push_back(std::move(each));
  }
  return release;
}

Result<bool> has_stopped(const Kubectl& kubectl, const RunLimits& limits) {
  HF_TRY(const json::array live, kubectl.objects({"get", "deployments,statefulsets,jobs,pods"}));
  std::set<std::string> allowed{kNoTemplate};
  for (const json::value& each : live) {
    if (may_run(each, limits)) allowed.insert(label_of(pod_template_of(each), kTemplateLabel));
  }
  return std::ranges::all_of(live, [&](const json::value& each) {
    if (json_string(each, "kind") != "Pod") return may_run(each, limits) || progress_of(each) != Progress::running;
    return allowed.contains(label_of(each, kTemplateLabel)) ||
           is_among(json_string(field_at(each, "status.phase")), "Succeeded Failed");
  });
}

Result<std::set<std::string>> existing_claims(const Kubectl& kubectl) {
  HF_TRY(const json::array claims, kubectl.objects({"get", "persistentvolumeclaims"}));
  std::set<std::string> out;
  for (const json::value& each : claims) out.insert(name_of(each));
  return out;
}

Result<void> create_claims(const Kubectl& kubectl, const ConfinedRelease& release) {
  HF_TRY(const auto existing, existing_claims(kubectl));
  json::array missing;
  for (const auto& [name, claim] : claims_of(release.objects)) {
    if (!existing.contains(name)) missing.push_back(claim);
  }
  HF_CHECK(kubectl.apply(missing));
  return {};
}

}  // namespace holdfast::workload
