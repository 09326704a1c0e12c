#include "workload/sandbox/rootfs.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <charconv>
#include <filesystem>
#include <sstream>
#include <vector>

#include "base/file.h"
#include "base/plain.h"
#include "workload/host/process.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kAccountFileBytesMax = 1U << 20;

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

/// The fields of the line whose name or id is `wanted` (passwd(5), group(5)); at least four, or none.
std::vector<std::string> find_account(const std::string& rootfs, const char* file, const std::string& wanted) {
  const auto path = resolve_in_root(rootfs, file);
  std::error_code unknown;
  if (!path || !std::filesystem::is_regular_file(*path, unknown)) return {};
  std::istringstream lines(read_file(*path, kAccountFileBytesMax).value_or(std::string()));
  for (std::string line; std::getline(lines, line);) {
    std::istringstream parts(line + ":");
    std::vector<std::string> fields;
    for (std::string field; std::getline(parts, field, ':');) fields.push_back(field);
    if (fields.size() >= 4 && fields[parse_id(wanted) ? 2 : 0] == wanted) return fields;
  }
  return {};
}

}  // namespace

Result<ContainerUser> resolve_user(const std::string& rootfs, const std::string& user) {
  if (user.empty()) return ContainerUser{};
  const std::size_t colon = user.find(':');
  const std::string name = user.substr(0, colon);
  const std::vector<std::string> account = find_account(rootfs, "/etc/passwd", name);
  const auto uid = parse_id(account.empty() ? name : account[2]);
  auto gid = parse_id(account.empty() ? "0" : account[3]);
  if (colon != std::string::npos) {
    const std::vector<std::string> group = find_account(rootfs, "/etc/group", user.substr(colon + 1));
    gid = parse_id(group.empty() ? user.substr(colon + 1) : group[2]);
  }
  if (uid && gid) return ContainerUser{*uid, *gid};
  return fail(Code::invalid, "workload.user", to_plain(user.substr(0, 64)),
              "the image has no such user or group; use a name from its /etc/passwd, or numbers such as 1000:1000");
}

std::optional<std::string> find_folder(const std::string& rootfs, const std::string& path) {
  auto found = resolve_in_root(rootfs, path);
  std::error_code unknown;
  return found && std::filesystem::is_directory(*found, unknown) ? found : std::nullopt;
}

}  // namespace holdfast::workload
