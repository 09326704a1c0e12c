#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/named_locks.h"
#include "storage/movable.h"
#include "storage/rocksdb/instance.h"
#include "storage/rocksdb/state_cache.h"
#include "storage/rules.h"

namespace holdfast::storage {

/// Decodes a value of a family of states. `path` names the instance in an error.
Result<LockerState> decode_locker(ByteView stored, const std::string& path);

/// The lockers of one shelf, in two families of an instance. The first: locker id || item key -> value; the second:
/// locker id -> its state, followed by its hot items. A change holds its locker's lock until it is synced. Thread-safe.
class RocksLockers {
 public:
  RocksLockers(RocksInstance& instance, Shelf shelf)
      : instance_(instance),
        items_(shelf == Shelf::key_tree ? 2 : 0),
        states_(items_ + 1),
        has_hot_items_(shelf == Shelf::records) {}

  Result<std::optional<Bytes>> get(const LockerId& id, ByteView key) const;
  Result<LockerState> state(const LockerId& id) const;  ///< does not wait for a write to this locker
  /// As Store::fetch, for reads that name their keys.
  std::vector<Result<LockerContent>> fetch(std::span<const LockerRead> reads) const;
  /// The changes at `which`, under one sync; their results go to the same places. `places`: as MovableStore::place.
  void apply(std::span<const LockerChange> changes, std::span<const std::size_t> which,
             std::vector<Result<Version>>& results, bool places, const Summary* summary);
  Result<void> scan(const LockerId& id, ByteView prefix, ByteView from,
                    const std::function<bool(ByteView, ByteView)>& visit) const;
  /// Removes under one sync. What they held is added to `removed`, unless that is null.
  Result<void> remove(std::span<const LockerId> ids, std::vector<Bytes>* removed = nullptr);
  /// One at a time.
  Result<void> shred(std::span<const LockerId> ids);
  Result<void> scrub(const LockerId& id);
  /// Rewrites every table of this shelf's items. Returns false if `stop` ended it.
  Result<bool> scrub_all(const std::function<bool()>& stop);
  /// As `scrub_all`, and returns only once the former tables are deleted.
  Result<bool> shred_removed(const std::function<bool()>& stop);
  Result<std::vector<ListedLocker>> list(std::optional<LockerId> after, std::size_t count) const;

 private:
  using States = std::map<LockerId, LockerState>;

  std::size_t family_of(ByteView key) const { return has_hot_items_ && key.starts_with(kHotItem) ? states_ : items_; }
  /// Adds `states` to the batch, and writes it. The caller holds their lockers' locks.
  Result<void> write(rocksdb::WriteBatch& batch, const States& states);
  Result<void> add_summary(rocksdb::WriteBatch& batch, const Summary& summary,
                           std::span<const std::size_t> applied) const;
  Result<LockerState> state_from(const Result<std::optional<Bytes>>& read) const;
  static Bytes item_key(const LockerId& id, ByteView key);
  void fetch_family(std::size_t family, std::span<const LockerRead> reads, std::span<Result<LockerContent>> out) const;
  Result<void> require_no_copies(std::span<const LockerId> ids) const;
  Result<void> compact(std::span<const LockerId> ids);
  /// An empty bound is open.
  Result<void> compact(ByteView first, ByteView last);
  /// The files in the instance's folder that are, or were, tables of this shelf's items.
  Result<std::set<std::string>> item_tables() const;

  RocksInstance& instance_;
  const std::size_t items_, states_;
  const bool has_hot_items_;
  NamedLocks locks_;
  mutable StateCache cache_;
  /// What a shred removed, and no search has found to be gone yet: the next one has to.
  struct {
    std::vector<LockerId> ids;
    std::vector<Bytes> values;
  } unproven_;
};

}  // namespace holdfast::storage
