#pragma once

#include <sys/stat.h>

#include "workload/filter/listing.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// A file that is too large to read while the app is paused. It stays open, so a later rename or deletion loses
/// nothing. If it grows, its old part is hashed before the pause, its new part is read during the pause, and the old
/// part is read afterwards. Equal hashes show that the old part was the same during the pause.
class PinnedFile {
 public:
  explicit PinnedFile(Descriptor file) : file_(std::move(file)) {}

  /// Without the holes of a sparse file.
  std::uint64_t stored_bytes() const;
  /// Call it shortly before the pause.
  Result<void> hash_head(const std::stop_token& stop);
  bool has_hash() const { return head_digest_.has_value(); }
  /// What fix() would read.
  std::uint64_t tail_bytes(const ListedEntry& entry) const;
  /// Call it during the pause. Returns false if the file is not what the entry says.
  bool fix(const ListedEntry& entry);
  /// Writes the file as it was during fix(), as a member of a tar archive. Returns false if it has changed in a way
  /// that makes this impossible. A file without a hash must not have changed at all.
  Result<bool> write(std::string_view path, const ByteSink& sink, const std::stop_token& stop) const;

 private:
  /// Returns false if the file is shorter or cannot be read.
  Result<bool> read(std::uint64_t from, std::uint64_t to, const ByteSink& sink, const std::stop_token& stop) const;

  Descriptor file_;
  std::optional<Hash> head_digest_;
  std::uint64_t head_bytes_ = 0;
  Bytes tail_;
  struct stat fixed_ {};
};

}  // namespace holdfast::workload
