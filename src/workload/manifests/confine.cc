#include "workload/manifests/confine.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "workload/manifests/environment.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/secret_keys.h"
#include "workload/manifests/services.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

void confine_pod(json::value& spec, const std::map<std::string, std::string>& pinned) {
  json::object& fields = object_at(spec, "");
  fields["automountServiceAccountToken"] = false;
  fields.erase("imagePullSecrets");
  object_at(spec, "securityContext.seccompProfile")["type"] = "RuntimeDefault";
  for (const char* list : {"initContainers", "containers"}) {
    if (!fields.contains(list)) continue;
    for (json::value& container : fields[list].as_array()) {
      container.as_object()["image"] = pinned.at(json_string(container, "image"));
      container.as_object()["imagePullPolicy"] = "IfNotPresent";
      if (const json::array& environment = json_items(container, "env"); !environment.empty())
        container.as_object()["env"] = without_repeated_names(environment);
      json::object& capabilities = object_at(container, "securityContext.capabilities");
      json::array dropped = json_items(capabilities, "drop");
      dropped.emplace_back("NET_RAW");
      capabilities["drop"] = std::move(dropped);
    }
  }
}

}  // namespace

std::string label_value(const Hash& hash) { return to_hex(hash.view()).substr(0, 48); }

std::string label_of(const json::value& object, std::string_view label) {
  return json_string(field_at(object, "metadata.labels"), label);
}

json::object& object_at(json::value& root, std::string_view path) {
  json::object& here = root.is_object() ? root.get_object() : root.emplace_object();
  if (path.empty()) return here;
  const std::size_t dot = path.find('.');
  return object_at(here[path.substr(0, dot)], dot == std::string_view::npos ? "" : path.substr(dot + 1));
}

ConfinedRelease confine_release(const ClusterRelease& release, const std::string& workload, const Hash& hash) {
  ConfinedRelease out;
  std::map<std::string, std::string> pinned;
  for (const auto& [name, digest] : release.images) {
    out.images.insert(pinned[name] =
                          fmt::format("{}/{}@{}", kRegistryHost, workload, sealed::image_digest_text(digest)));
  }
  out.objects = applied_objects(release);
  std::ranges::stable_sort(out.objects, {}, allowed_kind_of);
  std::map<std::string, Hash> config_maps;  // They sort before everything that uses them.
  for (json::value& object : out.objects) {
    const AllowedKind& kind = *allowed_kind_of(object);
    for (const char* unused : {"status", "imagePullSecrets", "secrets"}) object.as_object().erase(unused);
    object_at(object, "metadata")["namespace"] = workload;
    object_at(object, "metadata.labels")[kReleaseLabel] = label_value(hash);
    if (kind.kind == "ConfigMap")
      config_maps[name_of(object)] = sha256(json_display(object, "data") + json_display(object, "binaryData"));
    if (kind.pod_template.empty()) continue;
    confine_pod(object_at(object, kind.pod_template)["spec"], pinned);
    // A finished Job must stay until the deployer has seen its result. Most of a Job's spec cannot be changed.
    const bool is_job = kind.kind == "Job";
    if (is_job) object_at(object, "spec").erase("ttlSecondsAfterFinished");
    std::string identity =
        kind_and_name(object) + json::serialize(is_job ? json_member(object, "spec") : pod_template_of(object));
    for (const auto& used : config_maps_used(object)) identity += config_maps[used.first].view();
    identity += signed_keys_digest(release, object);
    const std::string digest = label_value(sha256(identity));
    object_at(object, fmt::format("{}.metadata.labels", kind.pod_template))[kTemplateLabel] = digest;
    if (kind.kind == "CronJob") object_at(object, "spec.jobTemplate.metadata.labels")[kTemplateLabel] = digest;
    out.templates.insert(digest);
  }
  return out;
}

}  // namespace holdfast::workload
