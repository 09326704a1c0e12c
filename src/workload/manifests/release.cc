#include "workload/manifests/release.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/secret.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// `kind` is "secret" or "configMap", with which the fields of a pod begin.
void add_uses(const json::value& object, std::string_view kind, ObjectUses& out) {
  const auto add = [&out](const std::string& /*path*/, const json::value& reference) {
    ObjectUse& use = out[json_string(reference, "name") + json_string(reference, "secretName")];
    std::set<std::string> keys{json_string(reference, "key")};
    for (const json::value& item : json_items(reference, "items")) keys.insert(json_string(item, "key"));
    keys.erase("");
    use.reads_all = use.reads_all || keys.empty();
    use.named_keys.insert(keys.begin(), keys.end());
    if (json_member(reference, "optional") == true) return;
    use.is_required = true;
    use.requires_all = use.requires_all || keys.empty();
    use.required_keys.merge(keys);
  };
  for (const std::string& pattern :
       {fmt::format("{}.env.*.valueFrom.{}KeyRef", kContainersPath, kind),
        fmt::format("{}.envFrom.*.{}Ref", kContainersPath, kind), fmt::format("spec.volumes.*.{}", kind),
        fmt::format("spec.volumes.*.projected.sources.*.{}", kind)}) {
    visit_fields(pod_template_of(object), pattern, add);
  }
  out.erase(kVaultObjectName);
}

json::object comparable_objects(const ClusterRelease& release) {
  json::object out;
  for (const auto& [name, digest] : release.images)
    out["image/" + name].emplace_object()["digest"] = sealed::image_digest_text(digest);
  for (const auto& [port, service] : release.services) out["port/" + port].emplace_object()["service"] = service;
  for (const auto& [name, keys] : release.trustee_keys)
    out["trustee-keys/" + name].emplace_object()["keys"] = json::value_from(keys);
  for (const json::value& each : release.objects) out[kind_and_name(each)] = each;
  return out;
}

/// The items of a list by their names; empty unless each has a name of its own.
json::object items_by_name(const json::value& list) {
  json::object out;
  if (!list.is_array()) return out;
  for (const json::value& item : list.get_array()) {
    if (json_string(item, "name").empty() || !out.emplace(json_string(item, "name"), item).second) return {};
  }
  return out;
}

std::vector<std::string_view> common_keys(const json::object& ordered, const json::object& other) {
  std::vector<std::string_view> out;
  for (const auto& member : ordered) {
    if (other.contains(member.key())) out.emplace_back(member.key());
  }
  return out;
}

}  // namespace

void compare_fields(const std::string& object, const std::string& path, const json::value& before,
                    const json::value& after, json::array& out) {
  if (before == after) return;
  const auto compare_members = [&](const json::object& was, const json::object& now) {
    const std::string prefix = path.empty() ? "" : path + ".";
    for (const auto& each : now)
      compare_fields(object, prefix + std::string(each.key()), json_member(was, each.key()), each.value(), out);
    for (const auto& each : was) {
      if (!now.contains(each.key()))
        compare_fields(object, prefix + std::string(each.key()), each.value(), nullptr, out);
    }
  };
  // Every change repeats its path, so a long one is not split further.
  if (constexpr std::size_t kPathBytesMax = 200; path.size() <= kPathBytesMax) {
    if (before.is_object() && after.is_object()) return compare_members(before.get_object(), after.get_object());
    const json::object was = items_by_name(before), now = items_by_name(after);
    if (!was.empty() && !now.empty() && common_keys(was, now) == common_keys(now, was))
      return compare_members(was, now);
  }
  out.push_back(
      json::object{{"object", object}, {"change", "changed"}, {"field", path}, {"before", before}, {"after", after}});
}

std::string ClusterRelease::encode() const {
  json::object digests;
  for (const auto& [name, digest] : images) digests[name] = sealed::image_digest_text(digest);
  return json::serialize(json::object{{"salt", to_hex(random_bytes(16))},
                                      {"images", std::move(digests)},
                                      {"services", json::value_from(services)},
                                      {"trustee_keys", json::value_from(trustee_keys)},
                                      {"objects", objects}});
}

sealed::ClusterSpec ClusterRelease::spec(const std::string& document) const {
  std::set<Hash> digests;
  for (const auto& image : images) digests.insert(image.second);
  return {sha256(document), {digests.begin(), digests.end()}};
}

Result<ClusterRelease> ClusterRelease::parse(const std::string& document, const sealed::ClusterSpec& spec) {
  if (document.size() > kManifestBytesMax)
    return fail(Code::invalid, "workload.manifest", "", "the manifests have more than 4 MiB as JSON");
  boost::system::error_code error;
  const json::value parsed = json::parse(document, error);
  ClusterRelease out;
  out.objects = json_items(parsed, "objects");
  for (const auto& each : json_object(parsed, "images"))
    out.images[each.key()] = sealed::parse_image_digest(json_string(each.value())).value_or(Hash{});
  for (const auto& each : json_object(parsed, "services")) out.services[each.key()] = json_string(each.value());
  const json::object& named = json_object(parsed, "trustee_keys");
  for (const auto& each : named) {
    for (const json::value& key : json_items(named, each.key())) out.trustee_keys[each.key()].insert(json_string(key));
  }
  if (!error && out.spec(document) == spec) return out;
  return fail(Code::invalid, "workload.manifest", "",
              "the manifests are missing, or are not those that the statement commits to");
}

ObjectUses secrets_used(const json::array& objects) {
  ObjectUses out;
  for (const json::value& each : objects) add_uses(each, "secret", out);
  return out;
}

ObjectUses config_maps_used(const json::value& object) {
  ObjectUses out;
  add_uses(object, "configMap", out);
  return out;
}

json::array compare_releases(const ClusterRelease& before, const ClusterRelease& after) {
  const json::object was = comparable_objects(before), now = comparable_objects(after);
  json::array out;
  for (const auto& each : now) {
    if (const json::value* const old = was.if_contains(each.key())) {
      compare_fields(each.key(), "", *old, each.value(), out);
    } else {
      out.push_back(json::object{{"object", each.key()}, {"change", "added"}});
    }
  }
  for (const auto& each : was) {
    if (!now.contains(each.key())) out.push_back(json::object{{"object", each.key()}, {"change", "removed"}});
  }
  return out;
}

}  // namespace holdfast::workload
