#pragma once

#include <set>

#include "base/hash.h"
#include "base/stored_file.h"
#include "escrow/frames.h"
#include "escrow/units.h"
#include "storage/movable.h"

namespace holdfast::escrow {

/// Makes a store equal to the sender's, whatever it held before. Nothing else may write its lockers meanwhile.
class Receiver {
 public:
  /// Borrows all.
  Receiver(storage::Store& store, const Key256& transfer_key, const Key256& secret)
      : store_(storage::movable(store)), transfer_key_(transfer_key), secret_(secret) {}

  /// Starts a transfer, and returns the ids of the units that need not be sent.
  Result<Bytes> begin();
  /// Takes the frames of the units in order.
  Result<void> take(const Frame& frame);
  /// The same for a unit that is decrypted already.
  Result<void> take_rows(const Digest& id, ByteView encoded);
  bool has_reached_files() const { return has_reached_files_; }
  /// Takes the place of a damaged piece, in a transfer without references. The piece's whole file is left out, and
  /// finish() then compares the store with the other units. The caller checks the ids against the manifest.
  Result<void> skip_file_piece();
  /// Reads the whole store back. corrupt "escrow.differs" unless it has this digest.
  Result<void> finish(const Hash& digest);

 private:
  Result<Hash> survey();
  /// Deletes the rows of the next local units, as long as `is_outdated` holds for them.
  Result<void> drop_while(const std::function<bool(const Unit&)>& is_outdated);
  Result<void> drop(const Unit& unit);
  Result<void> drop_locker_rows(const Unit& unit);
  Result<void> take_file_piece(const Digest& unit, const Row& row);
  Result<void> sync_files();
  Result<void> put(const Row& row);
  storage::LockerChange& change_of(storage::Shelf shelf, const LockerId& locker);
  Result<void> flush();

  using LockerName = std::pair<storage::Shelf, LockerId>;
  storage::MovableStore& store_;
  const Key256 &transfer_key_, &secret_;
  bool is_surveyed_ = false, has_reached_files_ = false, has_skipped_ = false;
  std::optional<StoredFileId> unfinished_file_;
  Bytes unfinished_ids_;                      ///< of that file's pieces so far
  std::vector<StoredFileId> unsynced_files_;  ///< They are complete, and their ids have the same first byte.
  Sha256 kept_ids_;
  std::vector<Unit> local_;  ///< in order; those before `next_` are confirmed or dropped
  std::size_t next_ = 0;
  std::map<LockerName, storage::LockerChange> pending_;
  std::size_t pending_bytes_ = 0;
  std::set<LockerName> dropped_lockers_;  ///< They are removed unless the sender names them again.
};

/// Makes every record of a store unreadable, by destroying the vault's key and the root of the key tree.
Result<void> shred_keys(storage::Store& store);

}  // namespace holdfast::escrow
