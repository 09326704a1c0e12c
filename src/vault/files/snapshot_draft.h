#pragma once

#include "vault/files/snapshot_shelf.h"

namespace holdfast::vault {

/// A snapshot that is being written, in one or more attempts. It reuses the pieces of the previous snapshot, and those
/// that failed attempts have staged.
class SnapshotDraft {
 public:
  /// Which reused pieces are decrypted first. Without that, every later snapshot would inherit a damaged piece.
  enum class Check : std::uint8_t {
    none,
    in_turn,  ///< another seventh in each snapshot, and all pieces of a small one
    all,
  };

  /// Borrows the shelf.
  explicit SnapshotDraft(SnapshotShelf& shelf) : shelf_(shelf) {}
  SnapshotDraft(const SnapshotDraft&) = delete;
  SnapshotDraft& operator=(const SnapshotDraft&) = delete;

  /// Begins an attempt. `previous` may be null.
  void begin(const SnapshotHeader* previous, Check check, UnixMillis now);
  /// `batch` has a SHA-256 and sized bytes for each piece, and the bytes may be left out. Returns the positions of the
  /// pieces whose bytes are needed. If there are none, the pieces have been appended, or with `only_stages` stored for
  /// a later batch. invalid "vault.snapshot.batch".
  Result<std::vector<std::size_t>> add(const std::string& part, ByteView batch, bool only_stages);
  /// Takes over a whole part of the previous snapshot. Returns false if that has no intact part of this name.
  bool reuse(const std::string& part);
  /// As SnapshotShelf::prepare.
  Result<SnapshotHeader> prepare();

  /// Ends a failed attempt. Each part keeps what the last attempt to reach it has staged, so dumps do not pile up.
  void abandon();
  /// Returns true if a piece was last staged before `time`, which must precede the present attempt.
  bool forget_before(UnixMillis time);

  std::size_t part_count() const { return staged_at_.size(); }
  std::uint64_t stored_bytes() const { return stored_bytes_; }
  /// True if it has stored a piece that no part has.
  bool has_unused_pieces() const;
  /// Adds the pieces that this draft has or may reuse.
  void add_pieces_in_use(std::set<StoredFileId>& out) const;

 private:
  struct Known {
    SnapshotPiece piece;
    UnixMillis staged_at = 0;
    const UnixMillis* part_staged_at = nullptr;  ///< null unless it was staged
    bool needs_check = false, is_damaged = false, is_in_part = false;
  };
  bool is_intact(Known& known);

  SnapshotShelf& shelf_;
  std::map<Hash, Known> known_;
  std::map<std::string, UnixMillis> staged_at_;  ///< by part
  std::map<std::string, std::vector<Known*>> previous_;
  SnapshotParts parts_;
  UnixMillis began_at_ = 0, oldest_at_ = 0;
  std::uint64_t turn_ = 0, stored_bytes_ = 0;
};

}  // namespace holdfast::vault
