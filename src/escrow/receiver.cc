#include "escrow/receiver.h"

#include "storage/copy.h"
#include "storage/file_store.h"

namespace holdfast::escrow {
namespace {

constexpr std::size_t kPendingBytesMax = 2U << 20, kLockersPerCall = 4096, kFilesPerCall = 256;

template <class Id>
Id id_in(ByteView name) {
  return Id::from(name.substr(1, Id::kSize)).value_or(Id{});
}

std::uint64_t offset_in(ByteView name) { return ByteReader(name.substr(1 + StoredFileId::kSize)).u64(); }

/// After a crash, a file can have its full size but not its bytes, and a unit's id would not show that. Files arrive in
/// order, so this blob has the first byte of the ids that are being written.
std::string unsynced_mark() { return std::string(storage::kCopyMark).append("-files"); }

Result<void> clear_unsynced_mark(storage::Store& store) {
  const std::string name = unsynced_mark();
  return store.delete_blobs({&name, 1});
}

Result<void> mark_unsynced(storage::Store& store, const StoredFileId& id) {
  const storage::Blob mark{unsynced_mark(), Bytes(id.view().substr(0, 1))};
  HF_TRY(const std::optional<Bytes> present, store.get_blob(mark.name));
  if (present == mark.bytes) return {};
  HF_CHECK(clear_unsynced_mark(store));
  return store.put_blobs({&mark, 1});
}

Result<void> drop_unsynced_files(storage::Store& store) {
  HF_TRY(const std::optional<Bytes> prefix, store.get_blob(unsynced_mark()));
  if (!prefix) return {};
  for (std::optional<StoredFileId> after;;) {
    HF_TRY(const std::vector<storage::ListedFile> listed, store.files().list(after, kFilesPerCall));
    if (listed.empty()) return {};
    after = listed.back().id;
    for (const storage::ListedFile& file : listed) {
      if (file.id.view().starts_with(*prefix)) HF_CHECK(store.files().remove(file.id));
    }
  }
}

/// Returns true if the file is complete.
Result<bool> put_file_piece(storage::Store& store, const Row& row) {
  storage::FileStore& files = store.files();
  const auto id = id_in<StoredFileId>(row.name);
  ByteReader value(row.value);
  const std::uint64_t offset = offset_in(row.name), size = value.u64();
  const ByteView piece = value.take(value.left());
  HF_CHECK(mark_unsynced(store, id));
  if (offset == 0) HF_CHECK(files.create(id, size));
  if (!piece.empty()) HF_CHECK(files.write(id, offset, piece));
  return offset + piece.size() >= size;
}

}  // namespace

Result<void> shred_keys(storage::Store& store) {
  std::vector<LockerId> all;
  for (std::optional<LockerId> after;; after = all.back()) {
    HF_TRY(const std::vector<LockerId> page, store.list(storage::Shelf::keys, after, kLockersPerCall));
    if (page.empty()) break;
    all.insert(all.end(), page.begin(), page.end());
  }
  if (!all.empty()) return store.shred(storage::Shelf::keys, all);
  // An interrupted call may have removed the lockers without shredding them.
  HF_CHECK(store.shred_removed_keys([] { return false; }));
  return {};
}

Result<Hash> Receiver::survey() {
  local_.clear();
  next_ = 0;
  is_surveyed_ = true;
  return scan_units(store_, transfer_key_, [this](const Unit& unit, const UnitReader&) {
    if (part_of(unit.first) != Part::keys) local_.push_back(unit);
    return Result<void>();
  });
}

Result<Bytes> Receiver::begin() {
  HF_CHECK(sync_files());
  // An earlier root of the key tree opens the keys of people who were erased since, so overwriting it is not enough.
  HF_CHECK(shred_keys(store_));
  if (!is_surveyed_) {
    HF_CHECK(drop_unsynced_files(store_));
    HF_CHECK(survey());
  }
  Bytes ids;
  for (const Unit& unit : local_) ids += unit.id.view();
  return ids;
}

Result<void> Receiver::take(const Frame& frame) {
  if (frame.kind == Frame::Kind::reference) {
    HF_CHECK(drop_while([&](const Unit& unit) { return unit.id != frame.id; }));
    return next_++ < local_.size() ? Result<void>() : damaged();
  }
  HF_TRY(const Bytes encoded, frame.kind == Frame::Kind::keys ? decrypt_keys(secret_, frame.id.view(), frame.payload)
                                                              : decrypt(transfer_key_, frame.id.view(), frame.payload));
  return take_rows(frame.id, encoded);
}

Result<void> Receiver::take_rows(const Digest& id, ByteView encoded) {
  HF_TRY(const std::vector<Row> rows, decode_rows(encoded));
  // A local unit that the sender also has begins after these rows.
  HF_CHECK(drop_while([&](const Unit& unit) { return unit.first <= rows.back().name; }));
  if (part_of(rows.front().name) == Part::files) return take_file_piece(id, rows.front());
  kept_ids_.add(id.view());
  for (const Row& row : rows) HF_CHECK(put(row));
  return pending_bytes_ < kPendingBytesMax ? Result<void>() : flush();
}

Result<void> Receiver::take_file_piece(const Digest& unit, const Row& row) {
  has_reached_files_ = true;
  if (has_skipped_ && !unfinished_file_ && offset_in(row.name) > 0) return {};
  const auto id = id_in<StoredFileId>(row.name);
  // The mark is about to move on, and then no longer covers the earlier files.
  if (!unsynced_files_.empty() && unsynced_files_.back().bytes[0] != id.bytes[0]) HF_CHECK(sync_files());
  unfinished_file_ = id;
  unfinished_ids_ += unit.view();
  HF_TRY(const bool is_complete, put_file_piece(store_, row));
  if (!is_complete) return {};
  unsynced_files_.push_back(id);
  unfinished_file_.reset();
  kept_ids_.add(std::exchange(unfinished_ids_, {}));
  return {};
}

Result<void> Receiver::sync_files() {
  HF_CHECK(store_.files().sync_all(unsynced_files_));
  unsynced_files_.clear();
  return {};
}

Result<void> Receiver::skip_file_piece() {
  has_skipped_ = true;
  unfinished_ids_.clear();
  const auto file = std::exchange(unfinished_file_, std::nullopt);
  return file ? store_.files().remove(*file) : Result<void>();
}

Result<void> Receiver::finish(const Hash& digest) {
  HF_CHECK(sync_files());
  HF_CHECK(drop_while([](const Unit&) { return true; }));
  HF_CHECK(flush());
  while (!dropped_lockers_.empty()) {
    const storage::Shelf shelf = dropped_lockers_.begin()->first;
    std::vector<LockerId> ids;
    while (!dropped_lockers_.empty() && dropped_lockers_.begin()->first == shelf && ids.size() < kLockersPerCall)
      ids.push_back(dropped_lockers_.extract(dropped_lockers_.begin()).value().second);
    HF_CHECK(store_.remove(shelf, ids));
  }
  HF_CHECK(clear_unsynced_mark(store_));
  HF_TRY(const Hash found, survey());
  if (found == (has_skipped_ ? kept_ids_.finish() : digest)) return {};
  return fail(Code::corrupt, "escrow.differs", "",
              "the copied store does not have the digest that the trustee signed; run the command again, and check "
              "the disk if this repeats");
}

Result<void> Receiver::drop_while(const std::function<bool(const Unit&)>& is_outdated) {
  for (; next_ < local_.size() && is_outdated(local_[next_]); ++next_) {
    HF_CHECK(drop(local_[next_]));
    if (pending_bytes_ >= kPendingBytesMax) HF_CHECK(flush());
  }
  return {};
}

Result<void> Receiver::drop(const Unit& unit) {
  if (part_of(unit.first) == Part::files)
    return offset_in(unit.first) == 0 ? store_.files().remove(id_in<StoredFileId>(unit.first)) : Result<void>();
  if (part_of(unit.first) != Part::blobs) return drop_locker_rows(unit);
  const std::string name = unit.first.substr(1);
  return store_.delete_blobs({&name, 1});
}

// Nothing has been written at or after the unit's first row yet, so the store's next rows are the unit's.
Result<void> Receiver::drop_locker_rows(const Unit& unit) {
  const storage::Shelf shelf = shelf_of(part_of(unit.first));
  auto locker = id_in<LockerId>(unit.first);
  std::uint32_t left = unit.rows;
  for (ByteView from = ByteView(unit.first).substr(1 + LockerId::kSize);; from = {}) {
    if (from.empty()) {
      dropped_lockers_.emplace(shelf, locker);
      if (--left == 0) return {};
    }
    HF_CHECK(store_.scan(shelf, locker, {}, from, [&](ByteView key, ByteView) {
      change_of(shelf, locker).deletes.emplace_back(key);
      pending_bytes_ += LockerId::kSize + key.size();
      return --left > 0;
    }));
    if (left == 0) return {};
    HF_TRY(const std::vector<LockerId> next, store_.list(shelf, locker, 1));
    if (next.empty()) return {};
    locker = next.front();
  }
}

Result<void> Receiver::put(const Row& row) {
  if (part_of(row.name) == Part::files) return damaged();  // A piece is a unit of its own.
  if (part_of(row.name) == Part::blobs) {
    const storage::Blob blob{row.name.substr(1), Bytes(row.value)};
    return store_.put_blobs({&blob, 1});
  }
  storage::LockerChange& change = change_of(shelf_of(part_of(row.name)), id_in<LockerId>(row.name));
  pending_bytes_ += row.name.size() + row.value.size();
  if (row.name.size() > 1 + LockerId::kSize) {
    change.puts.push_back({row.name.substr(1 + LockerId::kSize), Bytes(row.value)});
  } else {
    change.expected = ByteReader(row.value).varint();
    dropped_lockers_.erase({change.shelf, change.locker});
  }
  return {};
}

storage::LockerChange& Receiver::change_of(storage::Shelf shelf, const LockerId& locker) {
  const storage::LockerChange empty{shelf, locker, storage::kAnyVersion, {}, {}};
  return pending_.try_emplace(pending_.end(), LockerName(shelf, locker), empty)->second;
}

Result<void> Receiver::flush() {
  std::vector<storage::LockerChange> changes;
  for (auto& [name, change] : pending_) {
    if (change.expected == storage::kAnyVersion) {
      HF_TRY(change.expected, store_.version(change.shelf, change.locker));
    }
    changes.push_back(std::move(change));
  }
  pending_.clear();
  pending_bytes_ = 0;
  for (const auto& placed : store_.place(changes)) HF_CHECK(placed);
  return {};
}

}  // namespace holdfast::escrow
