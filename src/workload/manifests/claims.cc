#include "workload/manifests/claims.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kClaimsListedMax = 4096;

std::uint64_t replicas_of(const boost::json::value& object) {
  return field_at(object, "spec.replicas").is_null() ? 1 : json_number(json_member(object, "spec"), "replicas");
}

/// 0 if no Deployment or StatefulSet has this container.
std::uint64_t count_pods(const boost::json::array& objects, const std::string& text) {
  const ContainerPath path = parse_container_path(text);
  const auto* const found = std::ranges::find(objects, path.object, kind_and_name);
  if (found == objects.end() || !is_among(json_string(*found, "kind"), "Deployment StatefulSet")) return 0;
  bool has_container = path.container.empty();
  for (const auto& each : json_items(json_member(pod_template_of(*found), "spec"), "containers"))
    has_container = has_container || json_string(each, "name") == path.container;
  return has_container ? replicas_of(*found) : 0;
}

/// The names by which the object's containers can mount the claim.
std::set<std::string> mount_names(const boost::json::value& object, const std::string& claim) {
  std::set<std::string> out;
  for (const auto& volume : json_items(json_member(pod_template_of(object), "spec"), "volumes")) {
    if (json_string(field_at(volume, "persistentVolumeClaim.claimName")) == claim)
      out.insert(json_string(volume, "name"));
  }
  for (const auto& pattern : json_items(json_member(object, "spec"), "volumeClaimTemplates")) {
    if (claim.substr(0, claim.rfind('-')) == name_of(pattern) + "-" + name_of(object)) out.insert(name_of(pattern));
  }
  return out;
}

}  // namespace

std::map<std::string, boost::json::value> claims_of(const boost::json::array& objects) {
  std::map<std::string, boost::json::value> out;
  for (const boost::json::value& object : objects) {
    if (json_string(object, "kind") == "PersistentVolumeClaim") out[name_of(object)] = object;
    const std::uint64_t first = json_number(field_at(object, "spec.ordinals"), "start");
    for (const boost::json::value& pattern : json_items(json_member(object, "spec"), "volumeClaimTemplates")) {
      for (std::uint64_t i = 0; i < replicas_of(object) && out.size() < kClaimsListedMax; ++i) {
        const std::string name = fmt::format("{}-{}-{}", name_of(pattern), name_of(object), first + i);
        boost::json::value claim = boost::json::object{{"apiVersion", "v1"},
                                                       {"kind", "PersistentVolumeClaim"},
                                                       {"metadata", json_member(pattern, "metadata")},
                                                       {"spec", json_member(pattern, "spec")}};
        object_at(claim, "metadata")["name"] = name;
        object_at(claim, "metadata")["namespace"] = field_at(object, "metadata.namespace");
        out.try_emplace(name, std::move(claim));
      }
    }
  }
  return out;
}

std::set<std::string> mounted_claims(const boost::json::array& objects) {
  std::set<std::string> out;
  for (const boost::json::value& object : objects) {
    visit_fields(
        pod_template_of(object), "spec.volumes.*.persistentVolumeClaim.claimName",
        [&out](const std::string& /*path*/, const boost::json::value& name) { out.insert(json_string(name)); });
  }
  out.erase("");
  return out;
}

std::set<std::string> claim_names(const boost::json::array& objects) {
  std::set<std::string> out = mounted_claims(objects);
  for (const auto& claim : claims_of(objects)) out.insert(claim.first);
  return out;
}

Result<std::string> container_of_claim(const boost::json::array& objects, const std::string& claim) {
  std::set<std::string> found;
  for (const boost::json::value& object : objects) {
    if (!is_among(json_string(object, "kind"), "Deployment StatefulSet")) continue;
    const std::set<std::string> names = mount_names(object, claim);
    for (const auto& container : json_items(json_member(pod_template_of(object), "spec"), "containers")) {
      for (const auto& mount : json_items(container, "volumeMounts")) {
        if (names.contains(json_string(mount, "name")))
          found.insert(kind_and_name(object) + "/" + json_string(container, "name"));
      }
    }
  }
  if (found.size() == 1) return *found.begin();
  return fail(Code::invalid, "workload.manifest", "volumes." + claim,
              found.empty() ? "no Deployment or StatefulSet mounts a claim of this name; a StatefulSet's are named "
                              "TEMPLATE-NAME-0 and so on"
                            : "several containers mount this claim; name the server's, as in {save: postgresql, "
                              "container: KIND/NAME/CONTAINER}");
}

ContainerPath parse_container_path(const std::string& text) {
  const std::size_t slash = text.find('/', text.find('/') + 1);
  return {text.substr(0, slash), slash == std::string::npos ? "" : text.substr(slash + 1)};
}

Result<void> check_saved_claims(const boost::json::array& objects, const std::vector<sealed::VolumeSpec>& volumes) {
  if (volumes.empty()) return {};
  const auto claims = claim_names(objects);
  for (const sealed::VolumeSpec& volume : volumes) {
    const auto refuse = [&volume](const char* what) {
      return fail(Code::invalid, "workload.manifest", "volumes." + volume.name, what);
    };
    if (!claims.contains(volume.name))
      return refuse("the manifests have no claim of this name; a StatefulSet's are named TEMPLATE-NAME-0 and so on");
    if (volume.method != sealed::VolumeSpec::Method::command) continue;
    const std::uint64_t pods = count_pods(objects, volume.container);
    if (pods > 1) {
      return refuse(
          "'container' must have one replica. For a replicated database, run your own 'save' and 'restore' commands in "
          "a pooler or client with one replica, and list the database under 'needs'");
    }
    if (pods == 0)
      return refuse(
          "'container' must be KIND/NAME or KIND/NAME/CONTAINER of a Deployment or StatefulSet with one replica");
    if (std::ranges::any_of(volume.needs, [&](const std::string& each) { return count_pods(objects, each) == 0; }))
      return refuse("'needs' must list Deployments or StatefulSets of this release, as KIND/NAME");
  }
  return {};
}

}  // namespace holdfast::workload
