#pragma once

#include "vault/files/snapshot_shelf.h"

namespace holdfast::vault {

/// A snapshot that is being written. It reuses the pieces of the previous one that still decrypt.
class SnapshotDraft {
 public:
  /// Borrows the shelf.
  SnapshotDraft(SnapshotShelf& shelf, SnapshotContents previous);
  SnapshotDraft(const SnapshotDraft&) = delete;
  SnapshotDraft& operator=(const SnapshotDraft&) = delete;

  /// `batch` has a SHA-256 and sized bytes for each piece, and the bytes may be left out. Returns the positions of the
  /// pieces whose bytes are needed. If there are none, the pieces have been appended. invalid "vault.snapshot.batch".
  Result<std::vector<std::size_t>> append(const std::string& part, ByteView batch);
  /// Takes over a whole part of the previous snapshot. Returns false if that has no intact part of this name.
  bool reuse(const std::string& part);

  const SnapshotContents& contents() const { return contents_; }
  /// Adds the pieces that this draft has or may reuse.
  void add_pieces_in_use(std::set<StoredFileId>& out) const;

 private:
  struct Known {
    const std::vector<StoredFile>* part = nullptr;
    std::size_t position = 0;
    bool is_checked = false;
    const StoredFile& piece() const { return (*part)[position]; }
  };
  bool has_intact(const Hash& digest);

  SnapshotShelf& shelf_;
  SnapshotContents previous_, contents_;
  std::map<Hash, Known> known_;
};

}  // namespace holdfast::vault
