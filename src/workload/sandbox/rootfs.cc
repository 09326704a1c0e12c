#include "workload/sandbox/rootfs.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <sstream>
#include <vector>

#include "base/file.h"
#include "base/plain.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kAccountFileBytesMax = 1U << 20, kCacheFoldersMax = 32;

/// Opens nothing for reading, so a device or a pipe in the image has no effect.
std::optional<std::string> resolve_in_root(const std::string& rootfs, const std::string& path) {
  const Descriptor root(open(rootfs.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  const Descriptor found(static_cast<int>(syscall(SYS_openat2, root.get(), path.c_str(), &how, sizeof how)));
  if (!found) return std::nullopt;
  std::error_code failed;
  const auto resolved = std::filesystem::read_symlink("/proc/thread-self/fd/" + std::to_string(found.get()), failed);
  return failed ? std::nullopt : std::optional(resolved.string());
}

std::optional<std::uint32_t> parse_id(std::string_view text) {
  std::uint32_t out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() && out != ~0U ? std::optional(out) : std::nullopt;
}

using Account = std::vector<std::string>;

/// The lines of passwd(5) or group(5) that have at least four fields.
std::vector<Account> read_accounts(const std::string& rootfs, const char* file) {
  const auto path = resolve_in_root(rootfs, file);
  std::error_code unknown;
  if (!path || !std::filesystem::is_regular_file(*path, unknown)) return {};
  std::vector<Account> out;
  std::istringstream lines(read_file(*path, kAccountFileBytesMax).value_or(std::string()));
  for (std::string line; std::getline(lines, line);) {
    std::istringstream parts(line + ":");
    Account fields;
    for (std::string field; std::getline(parts, field, ':');) fields.push_back(field);
    if (fields.size() >= 4) out.push_back(std::move(fields));
  }
  return out;
}

/// The first account whose name or id is `wanted`; empty if there is none.
Account find_account(const std::vector<Account>& accounts, const std::string& wanted) {
  const std::size_t field = parse_id(wanted) ? 2 : 0;
  const auto found = std::ranges::find_if(accounts, [&](const Account& each) { return each[field] == wanted; });
  return found == accounts.end() ? Account() : *found;
}

std::vector<gid_t> groups_with_member(const std::vector<Account>& groups, const std::string& name) {
  std::vector<gid_t> out;
  for (const Account& group : groups) {
    const auto gid = parse_id(group[2]);
    if (gid && ("," + group[3] + ",").find("," + name + ",") != std::string::npos) out.push_back(*gid);
  }
  return out;
}

}  // namespace

Result<ContainerUser> resolve_user(const std::string& rootfs, const std::string& user) {
  const std::size_t colon = std::min(user.find(':'), user.size());
  const std::string name = colon == 0 ? "0" : user.substr(0, colon);
  const std::string group_name = user.substr(std::min(colon + 1, user.size()));
  const Account account = find_account(read_accounts(rootfs, "/etc/passwd"), name);
  const std::vector<Account> groups = read_accounts(rootfs, "/etc/group");
  const auto uid = parse_id(account.empty() ? name : account[2]);
  auto gid = parse_id(account.empty() ? "0" : account[3]);
  std::vector<gid_t> supplementary;
  if (!group_name.empty()) {
    const Account group = find_account(groups, group_name);
    gid = parse_id(group.empty() ? group_name : group[2]);
  } else if (!account.empty()) {
    supplementary = groups_with_member(groups, account[0]);
  }
  if (uid && gid) return ContainerUser{*uid, *gid, std::move(supplementary)};
  return fail(Code::invalid, "workload.user", to_plain(user.substr(0, 64)),
              "the image has no such user or group; use a name from its /etc/passwd, or numbers such as 1000:1000");
}

std::optional<std::string> find_folder(const std::string& rootfs, const std::string& path) {
  auto found = resolve_in_root(rootfs, path);
  std::error_code unknown;
  return found && std::filesystem::is_directory(*found, unknown) ? found : std::nullopt;
}

std::vector<std::string> empty_cache_folders(const std::string& rootfs) {
  namespace fs = std::filesystem;
  std::vector<std::string> out;
  std::error_code failed, unknown;
  for (fs::directory_iterator it(find_folder(rootfs, "/var/cache").value_or(""), failed), end;
       !failed && it != end && out.size() < kCacheFoldersMax; it.increment(failed)) {
    if (!it->is_symlink(unknown) && it->is_directory(unknown) && fs::is_empty(it->path(), unknown)) {
      out.push_back("/var/cache/" + it->path().filename().string());
    }
  }
  return out;
}

}  // namespace holdfast::workload
