#include "workdir/config/rules_folder.h"

#include <filesystem>
#include <functional>
#include <set>

#include "agreement/rules/rule_pack.h"
#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "base/hash.h"

namespace holdfast::server {
namespace {

/// The versions of `name` that the folder's files are named after, and that of the one file without any; newest first.
std::set<std::uint32_t, std::greater<>> versions_in(const std::string& folder, const std::string& name) {
  std::set<std::uint32_t, std::greater<>> out;
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder, error), end; !error && file != end; file.increment(error)) {
    if (file->path().extension() != ".yaml") continue;
    const auto named = agreement::parse_pack_reference(file->path().stem().string());
    if (named && named->first == name) out.insert(named->second);
  }
  const auto plain = read_file(folder + "/" + name + ".yaml", agreement::kDocumentBytesMax);
  const auto pack = plain ? agreement::check_rule_pack(*plain).pack : std::nullopt;
  if (pack) out.insert(pack->version);
  return out;
}

}  // namespace

std::string default_rules_folder() {
  std::error_code unknown;
  const auto here = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
  if (unknown) return std::string(kRulesFolder);
  for (const auto& place : {here.parent_path() / "share/holdfast/rules", here / "rules"}) {
    if (std::filesystem::is_directory(place, unknown)) return place.string();
  }
  return std::string(kRulesFolder);
}

agreement::PackReader packs_in(std::string folder) {
  return [folder = std::move(folder)](const agreement::PackReference& pack) -> Result<std::string> {
    const std::string stem = folder + "/" + pack.name;  // a name has no slash and no dot
    auto one = read_file(stem + "@" + std::to_string(pack.version) + ".yaml", agreement::kDocumentBytesMax);
    if (one || one.error().code != Code::not_found) return one;
    auto any = read_file(stem + ".yaml", agreement::kDocumentBytesMax);
    if (any || any.error().code != Code::not_found) return any;
    return fail(
        Code::not_found, "rules.missing", folder,
        "there is no such pack in " + folder + "; name its folder with --rules, or with rules: in holdfast.yaml");
  };
}

std::optional<agreement::PackReference> newest_pack_in(const std::string& folder, const std::string& name) {
  const agreement::PackReader read = packs_in(folder);
  for (const std::uint32_t version : versions_in(folder, name)) {
    const auto bytes = read({name, version, {}});
    const auto pack = bytes ? agreement::check_rule_pack(*bytes).pack : std::nullopt;
    if (pack && pack->name == name && pack->version == version)
      return agreement::PackReference{name, version, sha256(*bytes)};
  }
  return std::nullopt;
}

}  // namespace holdfast::server
