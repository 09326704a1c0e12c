// Reads an unpacked image. Its links are resolved inside it, never on the host.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "base/result.h"

namespace holdfast::workload {

struct ContainerUser {
  uid_t uid = 0;
  gid_t gid = 0;
};

/// Resolves "USER" or "USER:GROUP" by the image's /etc/passwd and /etc/group; empty is root. Errors: invalid
/// "workload.user".
Result<ContainerUser> resolve_user(const std::string& rootfs, const std::string& user);
/// The host's path of a folder of the image; nothing if the image has no such folder.
std::optional<std::string> find_folder(const std::string& rootfs, const std::string& path);

}  // namespace holdfast::workload
