#include "workload/cluster/secrets.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/secret_keys.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kFilesSettleFor{2};
/// Lists the keys whose values are the release's. All others are the trustee's.
constexpr const char* kSignedKeysAnnotation = "holdfast.internal/signed-keys";

json::value secret_object(const std::string& space, const std::string& name, const NamedTexts& files) {
  json::value out = new_object("Secret", space, name);
  for (const auto& [key, content] : files) object_at(out, "data")[key] = to_base64(content);
  return out;
}

json::value merged_secret(const std::string& space, const std::string& name, NamedTexts files,
                          const NamedTexts& signed_keys) {
  std::vector<std::string> used;
  for (const auto& each : signed_keys) {
    if (files.insert(each).second) used.push_back(each.first);
  }
  json::value out = secret_object(space, name, files);
  if (!used.empty())
    object_at(out, "metadata.annotations")[kSignedKeysAnnotation] = fmt::format("{}", fmt::join(used, " "));
  return out;
}

NamedTexts trustee_values(const json::value& live) {
  const std::string signed_keys = json_string(field_at(live, "metadata.annotations"), kSignedKeysAnnotation);
  NamedTexts out = secret_values(live);
  std::erase_if(out, [&](const auto& each) { return is_among(each.first, signed_keys); });
  return out;
}

/// Skips what cannot be a key, such as an editor's "key~", and the "..data" of a folder that is updated through links.
Result<std::vector<std::filesystem::path>> list_keys(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> out;
  std::error_code failed;
  for (std::filesystem::directory_iterator each(folder, failed), end; !failed && each != end; each.increment(failed)) {
    if (is_secret_key(each->path().filename().string())) out.push_back(each->path());
  }
  if (!failed || failed == std::errc::no_such_file_or_directory || failed == std::errc::not_a_directory) return out;
  return fail(Code::not_found, "workload.secret.missing", folder.string(),
              "this folder cannot be read: " + failed.message());
}

Result<NamedTexts> read_secret_folder(const std::filesystem::path& folder, const std::string& name) {
  NamedTexts out;
  HF_TRY(const auto files, list_keys(folder / name));
  for (const std::filesystem::path& file : files) {
    HF_TRY(out[file.filename()], read_file(file, kSecretBytesMax));
  }
  return out;
}

std::set<std::string> file_versions(const std::string& folder) {
  std::set<std::string> out;
  const std::vector<std::filesystem::path> none;
  for (const auto& secret : list_keys(folder).value_or(none)) {
    for (const auto& file : list_keys(secret).value_or(none)) {
      struct stat status {};
      if (::stat(file.c_str(), &status) != 0) continue;
      out.insert(fmt::format("{} {} {} {}.{}", file.string(), status.st_ino, status.st_size, status.st_ctim.tv_sec,
                             status.st_ctim.tv_nsec));
    }
  }
  return out;
}

/// A deployer that has lost its folder must not replace the trustee's values by signed ones.
Result<void> require_secret_folder(const std::string& folder, const json::value& live) {
  const std::string name = name_of(live);
  if (std::error_code ignored; std::filesystem::is_directory(std::filesystem::path(folder) / name, ignored)) return {};
  if (trustee_values(live).empty()) return {};
  return fail(Code::not_found, "workload.secret.missing", folder,
              fmt::format("Secret/{0} has keys from the trustee, but {0}/ is missing here. Restore that folder, or "
                          "create an empty one to use only the signed keys",
                          name));
}

void keep_live_values(NamedTexts& files, const json::value& live, const SecretNotice& notify) {
  const std::string name = name_of(live);
  const NamedTexts all = secret_values(live), before = trustee_values(live);
  // A failed `command > FILE` leaves an empty file.
  std::erase_if(files, [&all](const auto& each) {
    if (!all.contains(each.first)) return each.first.ends_with(".tmp") || each.first.ends_with(".swp");
    return each.second.empty() && !all.at(each.first).empty();
  });
  for (const auto& each : before) {
    if (files.insert(each).second)
      notify(fmt::format("the file of secret {}/{} is missing or empty, so the cluster keeps its value", name,
                         each.first));
  }
}

Result<void> renew_secret(const Kubectl& kubectl, const std::string& folder, const json::value& live,
                          const SecretNotice& notify) {
  const std::string name = name_of(live);
  HF_TRY(NamedTexts files, read_secret_folder(folder, name));
  keep_live_values(files, live, notify);
  if (files == trustee_values(live)) return {};
  json::value renewed = merged_secret(kubectl.workload, name, std::move(files), secret_values(live));
  object_at(renewed, "metadata.labels")[kReleaseLabel] = label_of(live, kReleaseLabel);
  HF_CHECK(apply_secrets(kubectl, json::array(1, renewed)));
  notify(fmt::format("renewed Secret/{}; environment variables from it change when their container next starts", name));
  return {};
}

}  // namespace

Result<std::map<std::string, NamedTexts>> read_trustee_secrets(const ClusterRelease& release,
                                                               const std::string& folder) {
  std::map<std::string, NamedTexts> out;
  std::vector<std::string> missing;
  for (const auto& [name, use] : trustee_secrets(release)) {
    HF_TRY(NamedTexts files, read_secret_folder(folder, name));
    for (const std::string& key : use.required_keys) {
      if (!files.contains(key)) missing.push_back(name + "/" + to_plain(key));
    }
    if (files.empty() && use.is_required && use.required_keys.empty()) missing.push_back(name + "/");
    out[name] = std::move(files);
  }
  if (missing.empty()) return out;
  return fail(Code::not_found, "workload.secret.missing", folder,
              fmt::format("the release needs {} here: a folder for each Secret, with a file for each key",
                          fmt::join(missing, ", ")));
}

Result<json::array> load_secrets(const ClusterRelease& release, const std::string& label, const std::string& folder,
                                 const Kubectl& kubectl, const SecretNotice& notify) {
  HF_TRY(auto provided, read_trustee_secrets(release, folder));
  json::array out;
  if (provided.empty()) return out;
  HF_TRY(const json::array existing, kubectl.objects({"get", "secrets"}));
  for (auto& [name, files] : provided) {
    const json::value& secret = find_object(release.objects, "Secret/" + name);
    if (files.empty() && secret.is_null()) continue;
    const json::value& live = find_object(existing, "Secret/" + name);
    if (label_of(live, kReleaseLabel) == label) {
      keep_live_values(files, live, notify);
    } else {
      HF_CHECK(require_secret_folder(folder, live));
    }
    const NamedTexts signed_keys = secret_values(secret), before = trustee_values(live);
    for (const auto& [key, value] : signed_keys) {
      if (files.contains(key) && files.at(key) != value)
        notify(fmt::format("the trustee's file {}/{} is used instead of the signed value", name, key));
      if (!files.contains(key) && before.contains(key))
        notify(fmt::format("the trustee's file {}/{} was removed, so the signed value is used", name, key));
    }
    out.push_back(merged_secret(kubectl.workload, name, files, signed_keys));
    object_at(out.back(), "metadata.labels")[kReleaseLabel] = label;
  }
  return out;
}

Result<void> SecretRenewal::step(const Kubectl& kubectl, const std::string& folder, const ConfinedRelease* applied,
                                 const SecretNotice& notify, std::chrono::steady_clock::time_point now) {
  if (auto versions = file_versions(folder); versions != seen_) {
    seen_ = std::move(versions);
    seen_since_ = now;
  }
  if (seen_ == renewed_ || now < seen_since_ + kFilesSettleFor) return {};
  HF_TRY(json::array secrets, kubectl.objects({"get", "secrets", "--selector", kReleaseLabel}));
  for (const auto& used : applied ? secrets_used(applied->objects) : ObjectUses()) {
    if (!find_object(secrets, "Secret/" + used.first).is_null()) continue;
    secrets.push_back(new_object("Secret", kubectl.workload, used.first));
    object_at(secrets.back(), "metadata.labels")[kReleaseLabel] = label_of(applied->objects.front(), kReleaseLabel);
  }
  Result<void> out;
  for (const json::value& each : secrets) {
    if (label_of(each, kReleaseLabel) == kSecretCopyLabel) continue;
    if (file_versions(folder) != seen_) return out;  // A write began during a call to the cluster.
    if (Result<void> renewed = renew_secret(kubectl, folder, each, notify); !renewed) out = std::move(renewed);
  }
  if (out) renewed_ = seen_;
  return out;
}

Result<void> apply_secrets(const Kubectl& kubectl, const json::array& secrets, bool is_dry_run) {
  if (kubectl.apply(secrets, is_dry_run)) return {};
  return fail(Code::unavailable, "workload.tool.failed", kubectl.program,
              "the cluster did not accept the Secrets; each can have 1 MiB, in files named with letters, digits, '-', "
              "'_' and '.'");
}

Result<NamedTexts> share_credentials(const Kubectl& kubectl, const NamedTexts& fresh) {
  HF_TRY(const json::array kept,
         kubectl.objects({"get", "secret", "gateway", "--namespace", kSystemNamespace, "--ignore-not-found"}));
  if (kept.empty() && fresh.empty()) {
    return fail(Code::conflict, "workload.cluster", kubectl.kubeconfig,
                "no deployer has prepared this cluster; first run the workload with --registry");
  }
  if (kept.empty()) {
    HF_CHECK(apply_secrets(kubectl, json::array(1, secret_object(kSystemNamespace, "gateway", fresh))));
    return fresh;
  }
  return secret_values(kept.front());
}

Result<void> publish_vault_access(const Kubectl& kubectl, const NamedTexts& files, const NamedTexts& environment) {
  json::value variables = new_object("ConfigMap", kubectl.workload, kVaultObjectName);
  variables.as_object()["data"] = json::value_from(environment);
  return apply_secrets(kubectl, {secret_object(kubectl.workload, kVaultObjectName, files), variables});
}

}  // namespace holdfast::workload
