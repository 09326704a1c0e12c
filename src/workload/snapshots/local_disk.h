// Copies of the volumes on this machine's own disk.
#pragma once

#include <memory>

#include "base/process.h"

namespace holdfast::workload {

/// A folder beside the volumes, for a copy of them. It is deleted with this object, and by a waiting process if this
/// one is killed. prepare_volumes_folder deletes what a loss of power has left.
class DisposableFolder {
 public:
  static Result<std::unique_ptr<DisposableFolder>> create(const std::string& volumes_folder);
  DisposableFolder(std::string path, Descriptor lock) : path_(std::move(path)), lock_(std::move(lock)) {}
  ~DisposableFolder();

  const std::string& path() const { return path_; }
  std::string volumes() const { return path_ + "/volumes"; }
  /// Makes volumes() a snapshot of a Btrfs subvolume.
  Result<void> take_snapshot(const Descriptor& subvolume) const;

 private:
  std::string path_;
  Descriptor lock_;
};

/// Creates the folder as a subvolume if it is new and on Btrfs, and deletes the copies of earlier processes.
Result<void> prepare_volumes_folder(const std::string& folder);
bool is_on_btrfs(const std::string& folder);
/// The folder, or a volume in it that is on another disk, if it has no room. Otherwise empty.
std::string find_full_disk(const std::string& volumes_folder);
/// True if a snapshot of `subvolume` has `folder`, which is directly below it.
bool is_in_subvolume(const std::string& subvolume, const std::string& folder);

}  // namespace holdfast::workload
