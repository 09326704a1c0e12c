#include "workdir/profile.h"

#include <cstdlib>
#include <filesystem>

#include "base/file.h"
#include "base/json_strict.h"

namespace holdfast {

std::string user_profile_directory() {
  // The XDG Base Directory Specification has a relative path ignored.
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  if (config && *config == '/') return std::string(config) + "/holdfast";
  const char* const home = std::getenv("HOME");
  return home && *home ? std::string(home) + "/.config/holdfast" : "";
}

Result<std::optional<Profile>> read_profile(const WorkDir& dir) {
  std::error_code unknown;
  if (!std::filesystem::exists(dir.profile(), unknown)) return std::nullopt;
  HF_TRY(const std::string text, read_file(dir.profile(), 64u << 10));
  StrictMembers members(text);
  const auto optional = [&members](std::string_view name) { return members.has(name) ? members.text(name) : ""; };
  Profile out{members.text("name"), optional("server"), optional("signing-key"), optional("invitation"),
              optional("endorsement")};
  if (members.done() && !out.name.empty()) return out;
  return fail(Code::invalid, "cli.profile.malformed", dir.profile(),
              "expected a JSON object with the text 'name', and optionally 'server', 'signing-key' and 'invitation'");
}

std::string profile_text(const Profile& profile) {
  boost::json::object out{{"name", profile.name}};
  if (!profile.server.empty()) out["server"] = profile.server;
  if (!profile.signing_key.empty()) out["signing-key"] = profile.signing_key;
  if (!profile.invitation.empty()) out["invitation"] = profile.invitation;
  if (!profile.endorsement.empty()) out["endorsement"] = profile.endorsement;
  return boost::json::serialize(out) + "\n";
}

Result<void> write_profile(const WorkDir& dir, const Profile& profile) {
  return write_file(dir.profile(), profile_text(profile));
}

std::string default_authority(const WorkDir& dir, std::string_view url) {
  std::error_code unknown;
  if (!std::filesystem::exists(dir.authority_certificate(), unknown)) return "";
  if (url.empty() || dir.path() != user_profile_directory()) return dir.authority_certificate();
  const std::string own = read_profile(dir).value_or(std::nullopt).value_or(Profile()).server;
  return (std::string(url) + "/").starts_with(own + "/") ? dir.authority_certificate() : "";
}

Result<std::string> profile_signing_key(const WorkDir& dir) {
  HF_TRY(const auto profile, read_profile(dir));
  if (!profile) return std::string();
  if (!profile->signing_key.empty()) return profile->signing_key;
  std::error_code unknown;
  const std::string own = dir.signing_key(profile->name);
  return std::filesystem::exists(own, unknown) ? own : "";
}

}  // namespace holdfast
