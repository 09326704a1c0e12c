// The mounts that this process makes for containers, in its own mount namespace.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/process.h"

namespace holdfast::workload {

/// A container's users and groups 0 to 2^31 - 1 are the host's from 1879048192 on. That is above the ranges that
/// useradd gives to /etc/subuid and that systemd gives to containers.
inline constexpr std::uint32_t kFirstHostId = 0x70000000, kMappedIds = 0x80000000;

/// A file system in memory that only this process and its children see. It is unmounted with this object, together
/// with the mounts below it.
class PrivateTmpfs {
 public:
  /// Errors: unavailable "workload.system".
  static Result<PrivateTmpfs> create(const std::string& folder, const char* options);
  PrivateTmpfs(PrivateTmpfs&& other) noexcept : folder_(std::exchange(other.folder_, {})) {}
  PrivateTmpfs& operator=(PrivateTmpfs&& other) noexcept {
    std::swap(folder_, other.folder_);
    return *this;
  }
  ~PrivateTmpfs();
  const std::string& path() const { return folder_; }

 private:
  explicit PrivateTmpfs(std::string folder) : folder_(std::move(folder)) {}
  std::string folder_;
};

/// A writable view of a folder. Its changes are deleted with this object.
class Overlay {
 public:
  /// Shows `lower` at the new folder `target`, and keeps the changes below `scratch`. Errors: unavailable
  /// "workload.system".
  static Result<std::unique_ptr<Overlay>> create(const std::string& lower, const std::string& scratch,
                                                 const std::string& target);
  Overlay(TemporaryFolder changes, std::string target) : changes_(std::move(changes)), target_(std::move(target)) {}
  ~Overlay();

 private:
  TemporaryFolder changes_;
  std::string target_;
};

/// A user namespace without processes that has the containers' mapping. Errors: unavailable "workload.system".
Result<Descriptor> create_id_mapping();

/// Shows `source` at the new folder `target`, without devices and set-user-ID. With a `mapping` other than -1, a
/// container sees the owners that are on the disk, so no file has to change its owner (mount_setattr(2), "ID-mapped
/// mounts"). Errors: unavailable "workload.system".
Result<void> bind_folder(const std::string& source, const std::string& target, int mapping);

/// Succeeds if the file system of `folder` has ID-mapped mounts. Errors: unavailable "workload.system".
Result<void> check_id_mapping(const std::string& folder, int mapping);

}  // namespace holdfast::workload
