#include "workload/cluster/secrets.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::size_t kSecretBytesMax = 1U << 20;

json::value secret_object(const std::string& space, const std::string& name, const NamedTexts& files) {
  json::value out = new_object("Secret", space, name);
  for (const auto& [key, content] : files) object_at(out, "data")[key] = to_base64(content);
  return out;
}

}  // namespace

Result<json::array> load_secrets(const json::array& objects, const std::string& folder, const std::string& workload) {
  json::array out;
  std::vector<std::string> missing;
  for (const auto& [name, use] : secrets_used(objects)) {
    NamedTexts files;
    std::error_code absent;
    for (const auto& file : std::filesystem::directory_iterator(std::filesystem::path(folder) / name, absent)) {
      HF_TRY(files[file.path().filename()], read_file(file.path(), kSecretBytesMax));
    }
    for (const std::string& key : use.required_keys) {
      if (!files.contains(key)) missing.push_back(name + "/" + to_plain(key));
    }
    if (files.empty() && use.is_required && use.required_keys.empty()) missing.push_back(name + "/");
    if (!files.empty()) out.push_back(secret_object(workload, name, files));
  }
  if (missing.empty()) return out;
  return fail(Code::not_found, "workload.secret.missing", folder,
              fmt::format("the release needs {} here: a folder for each Secret, with a file for each key",
                          fmt::join(missing, ", ")));
}

Result<void> apply_secrets(const Kubectl& kubectl, const json::array& secrets) {
  if (kubectl.apply(secrets)) return {};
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
  NamedTexts out;
  for (const auto& each : json_object(kept.front(), "data"))
    out[each.key()] = from_base64(json_string(each.value())).value_or("");
  return out;
}

Result<void> publish_vault_access(const Kubectl& kubectl, const NamedTexts& files, const NamedTexts& environment) {
  json::value variables = new_object("ConfigMap", kubectl.workload, kVaultObjectName);
  variables.as_object()["data"] = json::value_from(environment);
  return apply_secrets(kubectl, {secret_object(kubectl.workload, kVaultObjectName, files), variables});
}

}  // namespace holdfast::workload
