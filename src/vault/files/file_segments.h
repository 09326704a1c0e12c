// The encryption of uploaded files.
//
// A file is cut into segments of 64 KiB. Each is sealed with AES-256-GCM under the file's own key and a random nonce,
// and is bound to the file's id and its own number. The record holds the key and the size, so a segment that is
// missing, moved or taken from another file does not open.
#pragma once

#include <span>
#include <vector>

#include "base/hash.h"
#include "storage/file_store.h"

namespace holdfast::vault {

inline constexpr std::size_t kSegmentBytes = 64u << 10;

/// For one thread at a time. It borrows the store.
class FileReader {
 public:
  FileReader(const storage::FileStore& store, StoredFile file) : store_(&store), file_(std::move(file)) {}
  FileReader(FileReader&&) = default;
  FileReader& operator=(FileReader&&) = default;
  ~FileReader() { wipe(file_.key); }

  const StoredFile& file() const { return file_; }
  /// The plaintext from `offset` on, in a few segments: at least one byte, and none from `end` on. It is valid until
  /// the next call. corrupt "vault.file.damaged".
  Result<std::span<const Bytes>> read(std::uint64_t offset, std::uint64_t end);

 private:
  const storage::FileStore* store_;
  StoredFile file_;
  Bytes sealed_;
  std::vector<Bytes> segments_;
};

/// Encrypts and hashes a file as its bytes arrive. For one thread at a time. It borrows the store.
class FileWriter {
 public:
  /// Begins a file with a new id and key. The caller creates it in the store.
  FileWriter(storage::FileStore& store, std::string media_type, std::string name);
  /// Continues from what state() returned.
  FileWriter(storage::FileStore& store, ByteView saved);
  FileWriter(const FileWriter&) = delete;
  FileWriter& operator=(const FileWriter&) = delete;
  ~FileWriter() { wipe(file_.key); }

  /// Its size is that of the bytes so far. Its hash is set by finish().
  const StoredFile& file() const { return file_; }
  /// It holds the key and the last bytes, so it must be encrypted. It may be stored only after sync().
  Bytes state() const;
  /// After an error of any of these three, the writer must be dropped.
  Result<void> append(ByteView bytes);
  Result<void> sync() { return store_.sync(file_.id); }
  /// Writes the last segment and syncs.
  Result<void> finish();
  /// The same, for a caller that syncs many files at once.
  Result<void> finish_unsynced();

 private:
  Result<void> write_segments(ByteView plaintext);

  storage::FileStore& store_;
  StoredFile file_;
  Sha256 hash_;  ///< of the full segments
  Bytes tail_;   ///< the bytes behind them
  std::uint64_t segments_ = 0;
  Bytes sealed_;
};

}  // namespace holdfast::vault
