#include "cli/commands/admin/place_access.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <filesystem>
#include <regex>
#include <sstream>

#include "base/file.h"
#include "base/hash.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/commands/admin/services.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"

namespace holdfast::cli {
namespace {

using PlaceKind = place::Address::Kind;
constexpr std::size_t kCredentialBytesMax = 16U << 10;

std::unexpected<Error> lacks_credentials(const std::string& what) {
  return fail(Code::invalid, "backup.place.credentials", "--credentials", "the place needs credentials; " + what);
}

/// In the forms of ~/.aws/credentials and of a shell's variables.
std::string s3_credential(const std::string& text, const char* name) {
  std::smatch found;
  const std::regex line(fmt::format(R"({}[ \t]*=[ \t]*["']?([^\s"']+))", name), std::regex::icase);
  return std::regex_search(text, found, line) ? found.str(1) : "";
}

Result<std::string> s3_settings(const std::string& given) {
  const std::string id = given.empty() ? ask("Access key id") : s3_credential(given, "access_key_id");
  const std::string secret =
      given.empty() ? ask_secret("Secret access key: ") : s3_credential(given, "secret_access_key");
  if (id.empty() || secret.empty())
    return lacks_credentials("give a file with the lines aws_access_key_id=… and aws_secret_access_key=…");
  return fmt::format("type = s3\naccess_key_id = {}\nsecret_access_key = {}\n", id, secret);
}

Result<std::string> sftp_settings(const std::string& given, const std::string& access) {
  if (given.contains("PRIVATE KEY-----")) {
    HF_CHECK(write_file(access + "/" + place::kSshKeyFile, given, 0600));
    return "type = sftp\n";
  }
  const std::string password =
      given.empty() ? ask_secret("Password of the SFTP user: ") : given.substr(0, given.find_first_of("\r\n"));
  if (password.empty()) return lacks_credentials("give a file with the SFTP user's private key or password");
  HF_TRY(std::string rclone, workload::find_program("rclone", "rclone"));
  HF_TRY(const std::string obscured,
         workload::read_output({{std::move(rclone), "--config=/dev/null", "obscure", "-"}}, password + "\n"));
  return "type = sftp\npass = " + obscured;
}

/// Returns a line for known_hosts. rclone demands the first type that the server has, in the order of Go's library.
Result<std::string> confirm_host_key(const place::Address& address, const std::string& expected) {
  HF_TRY(const std::string program, workload::find_program("ssh-keyscan", "openssh-client"));
  for (const char* const type : {"ecdsa", "rsa", "ed25519"}) {
    std::string line =
        workload::read_output({{program, "-t", type, "-p", address.port, "--", address.host}}, {}).value_or("");
    std::smatch found;
    if (!std::regex_search(line, found, std::regex(R"((?:^|\n)([^#\s]\S* \S+ (\S+)))"))) continue;
    std::string fingerprint = "SHA256:" + to_base64(sha256(from_base64(found.str(2)).value_or("")).view());
    fingerprint.pop_back();  // OpenSSH shows no padding.
    const std::string shown = fmt::format(
        "{} has the host key {}. Compare it with what 'ssh-keygen -lf /etc/ssh/ssh_host_{}_key.pub' prints there",
        to_plain(address.host), fingerprint, type);
    if (expected.empty() ? ask(shown + ". Type yes if it is the same") == "yes" : expected == fingerprint)
      return found.str(1) + "\n";
    return fail(Code::invalid, "backup.place.host-key", "--host-key", shown + ", and give that fingerprint");
  }
  return fail(Code::unavailable, "backup.place.failed", address.host, "no SSH server responds on port " + address.port);
}

/// Keeps the rest of the text, with its comments.
std::string with_place(const std::string& text, const std::string& place) {
  const std::string setting = "place: " + boost::json::serialize(boost::json::string(place));
  std::smatch found;
  const auto replace = [&](const std::string& with) { return found.prefix().str() + with + found.suffix().str(); };
  if (std::regex_search(text, found, std::regex(R"re(((?:\n +|[{,] *))place: *("(\\.|[^"\\])*"|'[^']*'|[^\s,}]+))re")))
    return replace(found.str(1) + setting);
  if (std::regex_search(text, found, std::regex(R"(\nbackups: *\{)"))) return replace(found.str() + setting + ", ");
  if (std::regex_search(text, found, std::regex(R"(\nbackups:[^\n]*\n( +))")))
    return replace(found.str() + setting + "\n" + found.str(1));
  return text + (text.ends_with('\n') ? "" : "\n") + "backups: {" + setting + "}\n";
}

}  // namespace

Result<std::string> normalise_place(const std::string& typed) {
  std::string out = typed;
  if (!typed.empty() && !typed.starts_with('/') && !typed.contains(':')) out = std::filesystem::absolute(typed);
  if (out.starts_with('/')) out = std::filesystem::path(out).lexically_normal();
  while (out.size() > 1 && out.starts_with('/') && out.ends_with('/')) out.pop_back();
  HF_CHECK(place::Address::parse(out));
  return out;
}

void require_place_tools(Setup& setup, const place::Address& address) {
  setup.require_packages({"rclone"});
  if (address.kind == PlaceKind::sftp && !workload::find_program("ssh-keyscan", ""))
    setup.require_packages({"openssh-client"});
}

Result<void> write_place_access(const place::Address& address, const PlaceOptions& options, const std::string& access) {
  HF_CHECK(workload::make_folder(access));
  if (address.kind == PlaceKind::folder) return {};
  if (address.kind == PlaceKind::sftp) {
    HF_TRY(const std::string known_host, confirm_host_key(address, options.host_key));
    HF_CHECK(write_file(access + "/" + place::kKnownHostsFile, known_host, 0600));
  }
  std::string given;
  if (!options.credentials.empty()) {
    HF_TRY(given, read_input(options.credentials, kCredentialBytesMax));
  }
  HF_TRY(const std::string settings, address.kind == PlaceKind::s3 ? s3_settings(given) : sftp_settings(given, access));
  return write_file(access + "/" + place::kRcloneFile, "[place]\n" + settings, 0600);
}

Result<place::RecoveryKey> read_recovery_key(const PlaceOptions& options, const std::string& question) {
  if (!options.recovery_key.empty()) {
    HF_TRY(const std::string text, read_input(options.recovery_key, kCredentialBytesMax));
    return of_file(place::RecoveryKey::parse(text), options.recovery_key);
  }
  for (;;) {
    const std::string typed = ask_secret(question);
    if (typed.empty())
      return fail(Code::invalid, "cli.usage", "--recovery-key",
                  "type the recovery key on a terminal, or name its file");
    auto key = place::RecoveryKey::parse(typed);
    if (key) return key;
    print_warning(key.error().what);
  }
}

void give_place_to_owner(const place::Remote& remote, const WorkDir& dir) {
  struct stat owner {};
  if (remote.address.kind != PlaceKind::folder || ::geteuid() != 0 || ::stat(dir.path().c_str(), &owner) != 0) return;
  const std::string folder = remote.address.path + "/" + remote.folder;
  ::mkdir(folder.c_str(), 0700);
  if (std::error_code unknown; std::filesystem::is_symlink(folder, unknown)) return;
  if (::lchown(folder.c_str(), owner.st_uid, owner.st_gid) != 0) return;
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    const bool is_own = file.hard_link_count(ignored) == 1;
    if (is_own && ::lchown(file.path().c_str(), owner.st_uid, owner.st_gid) != 0) return;
  }
}

Result<void> write_place_setting(const WorkDir& dir, const std::string& place, const std::string& access) {
  HF_TRY(const std::string before, read_file(dir.config()));
  HF_TRY(const server::Config config, server::parse_config(before, dir.config()));
  const std::string text = config.backups.place == place ? before : with_place(before, place);
  if (const auto edited = server::parse_config(text, dir.config()); !edited || edited->backups.place != place) {
    return fail(Code::invalid, "config.value", dir.config(),
                "write the place as 'place' under 'backups' here" + (edited ? "" : ": " + edited.error().what));
  }
  const std::string kept = dir.path() + "/" + place::kAccessFolder;
  HF_CHECK(workload::make_folder(kept));
  for (const std::string name : {place::kRcloneFile, place::kKnownHostsFile, place::kSshKeyFile}) {
    const std::filesystem::path path = std::filesystem::path(kept) / name;
    const auto content = read_file(std::filesystem::path(access) / name);
    if (content) HF_CHECK(write_file(path, *content, 0600));
    if (!content) ::unlink(path.c_str());
  }
  return text == before ? Result<void>() : write_file(dir.config(), text);
}

Result<void> add_place_drop_in(Setup& setup, const WorkDir& dir, const place::Address& address) {
  if (address.kind != PlaceKind::folder || !has_units(dir)) return {};
  if (std::regex_search(address.path, std::regex(R"(^/(home|root|tmp|var/tmp|run/user|dev)(/|$)|["\\])"))) {
    return fail(Code::invalid, "backup.place.address", address.path,
                "the service cannot use this path; mount the disk at a path such as /mnt/backup");
  }
  setup.write("/etc/systemd/system/holdfast.service.d/backup-place.conf",
              fmt::format("[Unit]\nAfter=remote-fs.target\n\n[Service]\nReadWritePaths=\"-{}\"\n",
                          boost::algorithm::replace_all_copy(address.path, "%", "%%")));
  return {};
}

}  // namespace holdfast::cli
