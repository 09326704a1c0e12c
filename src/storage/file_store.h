// The encrypted bytes of uploaded files, which are too large for lockers and blobs.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/result.h"
#include "base/stored_file.h"

namespace holdfast::storage {

struct ListedFile {
  StoredFileId id;
  std::uint64_t size_bytes = 0;
  bool operator==(const ListedFile&) const = default;
};

/// Thread-safe, but a file has one writer at a time. Errors: as those of Store.
class FileStore {
 public:
  virtual ~FileStore() = default;

  /// Makes an empty file unless it exists. It may be lost until sync() returns. unavailable "storage.files.full" if
  /// there is no room for `expected_bytes`.
  virtual Result<void> create(const StoredFileId& id, std::uint64_t expected_bytes) = 0;
  /// `offset` is at most the file's size. The bytes may be lost until sync() returns.
  virtual Result<void> write(const StoredFileId& id, std::uint64_t offset, ByteView bytes) = 0;
  virtual Result<void> sync(const StoredFileId& id) = 0;
  /// Does what sync() does for each file, with about one wait for the disk.
  virtual Result<void> sync_all(std::span<const StoredFileId> ids);
  /// Replaces `out` with up to `size` bytes. There are fewer at the end of the file, and none if it does not exist.
  virtual Result<void> read(const StoredFileId& id, std::uint64_t offset, std::size_t size, Bytes& out) const = 0;
  /// Frees the file's space; on disk on return. It may wait for a backup to finish. An absent file is no error.
  virtual Result<void> remove(const StoredFileId& id) = 0;
  /// Up to `count` files in id order, after `after`.
  virtual Result<std::vector<ListedFile>> list(std::optional<StoredFileId> after, std::size_t count) const = 0;
};

/// unavailable "storage.files.full".
std::unexpected<Error> no_room_for_file();
/// Files leave 1 GiB, or a twentieth of a small medium, to the log and the records. Erasures need it.
Result<void> check_room_for_file(std::uint64_t bytes, std::uint64_t available, std::uint64_t capacity);

}  // namespace holdfast::storage
