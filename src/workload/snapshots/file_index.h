// A `files` volume is one tar archive, which is cut into groups of members. Its index lists those groups in order.
#pragma once

#include <map>

#include "workload/host/snapshot_store.h"

namespace holdfast::workload {

/// A hash of the members' paths, inodes, sizes and times.
using GroupStamp = Fixed<16, struct GroupStampTag>;

struct IndexedGroup {
  GroupStamp stamp;  ///< zeros if a later snapshot must read the group again
  std::uint64_t members = 0;
  ByteView digests;  ///< of its pieces
};

/// The groups that need not be read again.
struct KnownGroup {
  Bytes digests;
  bool is_lasting = true;  ///< False if its files were so new that another change might keep their times.
  bool is_listed = false, is_fresh = false;  ///< The last round has listed it, and has read it.
};
using KnownGroups = std::map<GroupStamp, KnownGroup>;

void put_group(Bytes& index, const IndexedGroup& group);
/// Errors: those of `visit`; corrupt "workload.restore.damaged".
Result<void> visit_groups(ByteView index, const std::function<Result<void>(const IndexedGroup&)>& visit);
/// Empty for a snapshot of 0.5.0.
Result<Bytes> read_index(SnapshotStore& store, std::uint64_t snapshot, const std::string& volume);

}  // namespace holdfast::workload
