#include "workload/manifests/secret_keys.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// A value is absent if Kubernetes would refuse it.
using DecodedKeys = std::map<std::string, std::optional<std::string>>;

/// As in Kubernetes, `stringData` takes precedence, and base64 may have line breaks.
DecodedKeys decode_keys(const json::value& secret) {
  DecodedKeys out;
  for (const auto& each : json_object(secret, "data")) {
    std::string text = json_string(each.value());
    std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
    out[each.key()] = each.value().is_string() ? from_base64(text) : std::nullopt;
  }
  for (const auto& each : json_object(secret, "stringData"))
    out[each.key()] = each.value().is_string() ? std::optional(json_string(each.value())) : std::nullopt;
  return out;
}

/// The rendered metadata is not copied, because an annotation can repeat the values.
Result<json::value> signed_secret(const std::string& name, const DecodedKeys& keys,
                                  const std::set<std::string>& listed) {
  json::value out = json::object{{"apiVersion", "v1"}, {"kind", "Secret"}};
  object_at(out, "metadata")["name"] = name;
  for (const std::string& key : listed) {
    const std::string where = to_plain(fmt::format("secrets.{}.{}", name, key));
    if (!keys.contains(key)) {
      std::string known;
      for (const auto& each : keys) known.append(known.empty() ? "" : ", ").append(to_plain(each.first));
      return fail(Code::invalid, "workload.manifest", where,
                  "the rendered Secret has no such key; list each key by its name, from [" + known + "]");
    }
    const std::optional<std::string>& value = keys.at(key);
    if (!value) {
      return fail(Code::invalid, "workload.manifest", where,
                  "expected one value: base64 under 'data', or text in quotes under 'stringData'");
    }
    const bool is_text = is_utf8(*value);
    object_at(out, is_text ? "stringData" : "data")[key] = is_text ? *value : to_base64(*value);
  }
  return out;
}

}  // namespace

Result<std::vector<std::string>> add_secrets(ClusterRelease& release, const json::array& rendered,
                                             const KeysBySecret& listed) {
  std::map<std::string, DecodedKeys> secrets;
  for (const json::value& each : rendered) {
    DecodedKeys& keys = secrets[name_of(each)];
    for (const auto& [key, value] : decode_keys(each)) {
      if (keys.try_emplace(key, value).first->second != value) keys[key].reset();
    }
  }
  for (const auto& each : listed) {
    if (secrets.contains(each.first)) continue;
    return fail(Code::invalid, "workload.manifest", "secrets." + to_plain(each.first),
                "the manifests have no Secret of this name");
  }
  std::vector<std::string> notices;
  const ObjectUses uses = secrets_used(release.objects);
  for (const auto& [name, keys] : secrets) {
    const std::set<std::string> chosen = listed.contains(name) ? listed.at(name) : std::set<std::string>();
    HF_TRY(json::value secret, signed_secret(name, keys, chosen));
    if (!uses.contains(name)) {
      notices.push_back(fmt::format("Secret/{} is not in the release, because {}", name,
                                    name == kVaultObjectName ? "its name is reserved" : "no pod uses it"));
      continue;
    }
    if (!chosen.empty() || keys.empty()) release.objects.push_back(std::move(secret));
    std::vector<std::string> empty;
    for (const auto& [key, value] : keys) {
      if (chosen.contains(key) || !uses.at(name).reads(key)) continue;
      release.trustee_keys[name].insert(key);
      if (value == "") empty.push_back(key);
    }
    if (!empty.empty()) {
      notices.push_back(fmt::format(
          "Secret/{}: the trustee is asked for the empty keys [{}]; to keep them empty, list them under 'secrets'",
          name, fmt::join(empty, ", ")));
    }
  }
  return notices;
}

std::map<std::string, std::string> secret_values(const json::value& secret) {
  std::map<std::string, std::string> out;
  for (const auto& [key, value] : decode_keys(secret)) out[key] = value.value_or("");
  return out;
}

ObjectUses trustee_secrets(const ClusterRelease& release) {
  ObjectUses out = secrets_used(release.objects);
  for (auto& [name, use] : out) {
    const json::value& secret = find_object(release.objects, "Secret/" + name);
    for (const auto& each : decode_keys(secret)) use.required_keys.erase(each.first);
    if (const auto named = release.trustee_keys.find(name); use.requires_all && named != release.trustee_keys.end())
      use.required_keys.insert(named->second.begin(), named->second.end());
    use.is_required = !use.required_keys.empty() || (use.is_required && secret.is_null());
  }
  return out;
}

std::string signed_keys_digest(const ClusterRelease& release, const json::value& object) {
  std::string out;
  for (const auto& [name, use] : secrets_used(json::array(1, object))) {
    for (const auto& [key, value] : secret_values(find_object(release.objects, "Secret/" + name))) {
      if (use.reads(key)) out += sha256(fmt::format("{}/{}/{}", name, key, value)).view();
    }
  }
  return out;
}

bool is_secret_key(std::string_view key) {
  return !key.empty() && key.size() <= 253 && key != "." && !key.starts_with("..") &&
         key.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.") ==
             std::string_view::npos;
}

}  // namespace holdfast::workload
