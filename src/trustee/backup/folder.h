#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "trustee/backup/policy.h"

namespace holdfast::backups {

/// Holds either the records or the keys of one installation's timer backups. A backup gets its name only when it is
/// complete, and loses it before it is deleted. Changes need the lock.
class Folder {
 public:
  /// `series` names the installation, and its folder in `parent`.
  Folder(const std::filesystem::path& parent, const std::string& series) : path_(parent / series) {}

  const std::filesystem::path& path() const { return path_; }
  /// Where the next backup is written.
  std::filesystem::path draft() const { return path_ / ".unfinished"; }

  /// Creates the folder unless it `was_used`, because its disk is then missing. Errors: unavailable "backup.folder".
  Result<void> open(bool was_used) const;
  /// conflict "backup.running".
  Result<Descriptor> lock() const;
  /// Skips links, and everything without a label for this series and its own name, such as a renamed backup.
  Result<std::vector<Part>> list() const;
  /// unavailable "backup.room" if a copy of `sources` would nearly fill the disk, which the store may share.
  Result<void> require_room(std::span<const std::filesystem::path> sources) const;
  /// Labels the draft, and gives it its name. `part.path` is ignored.
  Result<void> publish(const Part& part) const;
  Result<void> discard_draft() const;
  /// Finishes an interrupted prune().
  Result<void> empty_trash() const;

 private:
  std::filesystem::path path_;
};

Result<void> prune(const Part& part);
/// Drops the copied files from the page cache, so that a check reads what the disk has.
void drop_cached(const std::filesystem::path& folder);

/// True if both are on one device, so that its failure takes both.
bool share_a_disk(const std::filesystem::path& one, const std::filesystem::path& other);

}  // namespace holdfast::backups
