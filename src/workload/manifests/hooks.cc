#include "workload/manifests/hooks.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <charconv>
#include <tuple>

#include "base/ascii.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// Helm ignores case and the space around commas.
std::string annotation_list(const json::value& object, std::string_view name) {
  std::string out;
  for (const char c : json_string(field_at(object, "metadata.annotations"), name)) {
    if (std::isspace(static_cast<unsigned char>(c)) == 0) out += ascii_lower(c);
  }
  return out;
}

/// As in Helm, anything but an integer counts as 0.
std::int64_t hook_weight(const json::value& object) {
  const std::string text = json_string(field_at(object, "metadata.annotations"), "helm.sh/hook-weight");
  const char* const end = text.data() + text.size();
  std::int64_t out = 0;
  return std::from_chars(text.data() + (text.starts_with('+') ? 1 : 0), end, out).ptr == end ? out : 0;
}

std::set<std::string> pod_texts(const json::value& object, std::string_view pattern) {
  std::set<std::string> out;
  visit_fields(pod_template_of(object), pattern,
               [&out](const std::string& /*path*/, const json::value& field) { out.insert(json_string(field)); });
  return out;
}

std::set<std::string> mounted_claims(const json::value& object) {
  return pod_texts(object, "spec.volumes.*.persistentVolumeClaim.claimName");
}

void redirect_secrets(json::value& value, std::string_view key, const std::set<std::string>& copies) {
  if (value.is_array()) {
    for (json::value& each : value.get_array()) redirect_secrets(each, "", copies);
  }
  if (!value.is_object()) return;
  for (auto& each : value.get_object()) {
    redirect_secrets(each.value(), each.key(), copies);
    if (!is_among(key, "secret secretRef secretKeyRef") || !is_among(each.key(), "name secretName")) continue;
    if (const std::string copy = secret_copy_name(json_string(each.value())); copies.contains(copy))
      each.value() = copy;
  }
}

}  // namespace

bool is_job(const json::value& object) { return json_string(object, "kind") == "Job"; }

bool is_hook(const json::value& object) { return !annotation_list(object, "helm.sh/hook").empty(); }

bool has_hook_event(const json::value& object, std::string_view event) {
  return is_among(event, annotation_list(object, "helm.sh/hook"), ',');
}

bool is_unsupported_hook(const json::value& object) {
  const std::string events = annotation_list(object, "helm.sh/hook");
  return !events.empty() && events.find("install") == std::string::npos && events.find("upgrade") == std::string::npos;
}

bool has_delete_policy(const json::value& object, std::string_view policy) {
  return json_string(object, "kind") != "PersistentVolumeClaim" &&
         is_among(policy, annotation_list(object, "helm.sh/hook-delete-policy"), ',');
}

json::array sorted_hooks(const json::array& objects) {
  json::array out;
  for (const json::value& each : objects) {
    if (is_hook(each)) out.push_back(each);
  }
  std::ranges::stable_sort(
      out, {}, [](const json::value& each) { return std::tuple(hook_weight(each), is_job(each), name_of(each)); });
  return out;
}

std::set<std::string> objects_used(const json::array& objects) {
  std::set<std::string> out;
  for (const json::value& each : objects) {
    for (const auto& used : config_maps_used(each)) out.insert("ConfigMap/" + used.first);
    for (const std::string& name : mounted_claims(each)) out.insert("PersistentVolumeClaim/" + name);
    for (const std::string& name : pod_texts(each, "spec.serviceAccountName|serviceAccount"))
      out.insert("ServiceAccount/" + name);
  }
  return out;
}

ConfinedRelease separate_hooks(ConfinedRelease release) {
  const auto ends = [](const json::value& each) {
    return is_hook(each) && (is_job(each) || has_delete_policy(each, "hook-succeeded"));
  };
  json::array lasting;
  for (const json::value& each : release.objects) {
    if (!ends(each)) lasting.push_back(each);
  }
  const std::set<std::string> used = objects_used(lasting);
  for (json::value& each : std::exchange(release.objects, json::array())) {
    json::array& list = ends(each) && !used.contains(kind_and_name(each)) ? release.transient : release.objects;
    list.push_back(std::move(each));
  }
  return release;
}

json::array hook_environment(const json::array& objects, const json::array& hooks) {
  constexpr std::string_view kImages = "spec.containers.*.image";
  std::set<std::string> images;
  for (const json::value& each : hooks) images.merge(pod_texts(each, kImages));
  json::array out;
  for (const json::value& each : objects) {
    const std::string kind = json_string(each, "kind");
    const bool awaits_hooks =
        kind == "Deployment" && mounted_claims(each).empty() &&
        std::ranges::any_of(pod_texts(each, kImages), [&](const std::string& image) { return images.contains(image); });
    if (!awaits_hooks && !is_among(kind, "Job CronJob")) out.push_back(each);
  }
  return out;
}

std::string secret_copy_name(const std::string& secret) { return "holdfast-hook-" + label_value(sha256(secret)); }

json::value with_secret_copies(json::value job, const std::set<std::string>& copies) {
  redirect_secrets(job, "", copies);
  return job;
}

}  // namespace holdfast::workload
