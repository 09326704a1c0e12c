#pragma once

#include <functional>

#include "trustee/place/address.h"
#include "trustee/place/format.h"

namespace holdfast::place {

/// In the folder with a place's credentials.
inline constexpr const char *kRcloneFile = "rclone.conf", *kKnownHostsFile = "known_hosts", *kSshKeyFile = "id_ssh";

/// One installation's folder at a place, through rclone. Calls may run at once. Errors: unavailable
/// "backup.place.failed", with rclone's message.
struct Remote {
  Address address;
  std::string access;  ///< the folder with the credentials
  std::string folder;  ///< BackupKey::folder
  std::function<bool()> is_stopping = [] { return false; };

  /// Creates the folder and its marker, unless they exist.
  Result<void> create() const;
  /// not_found "backup.place.missing" without the marker, as when a disk is not mounted.
  Result<std::vector<Object>> list() const;
  /// Moves the files of the local folder `from` there. They are durable when it returns.
  Result<void> upload(const std::string& from, std::uint64_t size_bytes) const;
  Result<void> download(std::span<const Object> objects, const std::string& to) const;
  Result<void> remove(std::span<const Object> objects) const;
};

}  // namespace holdfast::place
