#pragma once

#include <map>

#include "workload/filter/listing.h"

namespace holdfast::workload {

/// Decides whether a copy of a volume that keeps changing is good. Such a copy owes the files that existed when the
/// snapshot began. New files, vanished files, files that only grow and small ones that are rewritten are normal.
class Settling {
 public:
  explicit Settling(const Listing& first);

  /// `copied` was listed before its files were read, and `after` afterwards. Returns the path of a file that the copy
  /// may have lost or torn, or nothing. Call it for each round, because it remembers which files move.
  std::string find_doubt(const Listing& copied, const Listing& after);
  /// True if an entry of `copied` that the copy owes has changed in `after`.
  bool has_changed(const ListedEntry& entry, const Listing& after) const;

 private:
  using Identity = std::pair<std::uint64_t, std::int64_t>;  ///< A file keeps its inode and its mtime when it moves.
  bool was_listed_first(const ListedEntry& entry) const;
  bool is_torn(const ListedEntry& entry, const Listing& copied, const Listing& after) const;

  std::int64_t began_ns_;
  std::vector<std::pair<std::size_t, std::uint64_t>> first_;  ///< hashes of paths, and inodes; sorted
  std::vector<Identity> first_identities_;                    ///< sorted
  std::map<Identity, int> moving_;                            ///< the last round that listed each
  int round_ = 0;
};

/// One volume at two times.
struct VolumeChange {
  const Listing &before, &after;
};
/// The present path of a file that has been renamed, or moved to another of the volumes, and has not changed otherwise.
/// Empty if there is none.
std::string find_moved_file(const std::vector<VolumeChange>& volumes);
/// True if a file of `before` is no longer at its path.
bool has_vanished_file(const VolumeChange& volume);

}  // namespace holdfast::workload
