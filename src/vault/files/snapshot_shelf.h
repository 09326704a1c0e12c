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
  bool is_marked = false;        ///< It may be inconsistent, and does not count as good.
  std::uint64_t check_turn = 0;  ///< selects the reused pieces that were decrypted
  std::vector<std::string> parts;
  LockerId locker;  ///< of its key
  StoredFile contents;
};

/// The server holds one for each of an app's files, so it is smaller than a StoredFile.
struct SnapshotPiece {
  StoredFileId id;
  Fixed<StoredFile::kKeyBytes, struct SnapshotPieceKeyTag> key;
  Hash digest;  ///< of the uncompressed bytes
  std::uint32_t size_bytes = 0;
  std::uint32_t stored_bytes = 0;  ///< If it is smaller, the file is a Zstandard frame.
};

/// The pieces of each part, in order.
using SnapshotContents = std::map<std::string, std::vector<SnapshotPiece>>;
using SnapshotParts = std::map<std::string, std::vector<const SnapshotPiece*>>;

/// invalid "vault.snapshot.batch".
std::unexpected<Error> malformed_piece();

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
  Result<void> read_piece(const SnapshotPiece& piece, Bytes& out) const;
  /// Decrypts every snapshot, and returns their number.
  Result<std::uint64_t> check_all() const;
  /// Decrypts the pieces that are not in `checked`, and adds them to it.
  Result<void> check(const SnapshotHeader& header, std::set<StoredFileId>& checked,
                     const std::function<void()>& on_piece) const;

  /// Takes digests and bytes, and checks that they match.
  Result<std::vector<SnapshotPiece>> add_pieces(std::span<const std::pair<Hash, ByteView>> pieces);
  /// Stores the contents and a new key. The snapshot exists once save() has stored the returned header.
  Result<SnapshotHeader> prepare(const SnapshotParts& parts);
  Result<void> save(const SnapshotHeader& header);
  Result<void> destroy_except(std::span<const SnapshotHeader> kept);
  /// Leaves the other pieces to Files::free_files.
  Result<void> free_pieces_except(std::span<const SnapshotHeader> kept, std::set<StoredFileId> in_use);
  Result<bool> has_pieces() const;

  /// Which machines of a workload were replaced by a restore. It outlasts the snapshots, and is not encrypted.
  Result<Bytes> lineage(const std::string& workload) const;
  Result<void> save_lineage(const std::string& workload, Bytes lineage);

 private:
  Result<void> read_file(const StoredFile& file, Bytes& out) const;
  Result<std::vector<StoredFile>> add_files(std::span<const ByteView> files);
  /// Nothing if it has been destroyed.
  Result<std::optional<Key256>> key_of(const LockerId& locker) const;

  storage::Store& store_;
  Key256 secret_;
};

}  // namespace holdfast::vault
