#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/result.h"
#include "evidence/log.h"
#include "evidence/snapshot_manifest.h"
#include "evidence/tiles.h"
#include "storage/store.h"

namespace holdfast::evidence {

/// What the writer needs to know of the newest good snapshot. All zero if there is none.
struct StoredSnapshot {
  std::uint64_t size = 0;  ///< entries
  std::uint64_t state_bytes = 0;
  std::uint8_t side = 0;
};

/// Offers `accept` the manifests that belong to this log and lie within its `size`, newest first. Returns the first
/// one accepted. Another server may be replacing snapshots meanwhile. Fails only while the store is unavailable.
Result<StoredSnapshot> find_snapshot(const storage::Store& store, const Tiles& tiles, std::uint64_t size,
                                     const std::function<Result<void>(const SnapshotManifest&)>& accept);
/// Passes the state to Follower::restore. Each chunk is checked against its hash first.
Result<void> restore_snapshot(const storage::Store& store, const SnapshotManifest& manifest, Follower& follower);

/// Writes snapshots and deletes outdated ones. Only the holder of the log's lease has one. Not thread-safe.
class SnapshotStore {
 public:
  SnapshotStore(storage::Store& store, const Tiles& tiles, StoredSnapshot newest)
      : store_(store), tiles_(tiles), newest_(newest) {}

  /// Stores the state after the first `size` entries. The manifest is written last, so a crash leaves the earlier
  /// snapshots as they were. The previous snapshot is kept, and all others are deleted.
  Result<void> write(std::uint64_t size, const FrozenState& state);
  /// Deletes the chunks that no manifest lists.
  Result<void> delete_orphans();
  const StoredSnapshot& newest() const { return newest_; }

 private:
  Result<void> write_chunks(const FrozenState& state, SnapshotManifest& manifest);
  Result<void> put_replacing(const storage::Blob& blob);
  Result<void> write_and_replace(std::uint64_t size, const FrozenState& state);

  storage::Store& store_;
  const Tiles& tiles_;
  StoredSnapshot newest_;
  std::set<std::string> intact_;  ///< stored chunks that this object has written or compared
};

}  // namespace holdfast::evidence
