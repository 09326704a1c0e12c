// Snapshots of workloads' data. Their pieces are encrypted files of the store, so every copy of the store has them.
#pragma once

#include <map>
#include <set>

#include "base/stored_file.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// The lockers of snapshots' keys begin with these bytes.
inline constexpr std::string_view kSnapshotLockerPrefix = "\xff\xff\xff\xff\xff\xff\xff\xff";

struct SnapshotHeader {
  std::uint64_t id = 0;
  std::string workload, machine;
  std::uint32_t version = 0;
  UnixMillis at = 0, until = 0;
  UnixMillis restored_at = 0;  ///< 0 unless a gateway has restored it
  std::uint64_t size_bytes = 0;
  bool is_final = false;
  std::vector<std::string> parts;
  LockerId locker;  ///< of its key
  StoredFile contents;
};

/// The pieces of each part, in order.
using SnapshotContents = std::map<std::string, std::vector<StoredFile>>;

/// A snapshot's key opens its header, which has the key of its contents, which have the key of each piece. Destroying
/// that key therefore makes the pieces that no other snapshot has unreadable, also in backups of the records.
/// For one thread at a time. It borrows the store.
class SnapshotShelf {
 public:
  SnapshotShelf(storage::Store& store, const Vault& vault);

  /// Newest first.
  Result<std::vector<SnapshotHeader>> list() const;
  Result<SnapshotContents> contents(const SnapshotHeader& header) const;
  /// Appends the plaintext. corrupt "vault.file.damaged".
  Result<void> read_piece(const StoredFile& piece, Bytes& out) const;
  /// Decrypts every snapshot, and returns their number.
  Result<std::uint64_t> check_all() const;

  Result<std::vector<StoredFile>> add_pieces(std::span<const ByteView> pieces);
  /// Stores the contents and a new key. The snapshot exists once save() has stored the returned header.
  Result<SnapshotHeader> prepare(const SnapshotContents& contents);
  Result<void> save(const SnapshotHeader& header);
  Result<void> destroy_except(std::span<const SnapshotHeader> kept);
  /// Leaves the other pieces to Files::free_files.
  Result<void> free_pieces_except(std::span<const SnapshotHeader> kept, std::set<StoredFileId> in_use);
  Result<bool> has_pieces() const;

 private:
  /// Nothing if it has been destroyed.
  Result<std::optional<Key256>> key_of(const LockerId& locker) const;

  storage::Store& store_;
  Key256 secret_;
};

}  // namespace holdfast::vault
