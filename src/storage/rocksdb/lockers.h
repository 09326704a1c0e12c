#pragma once

#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "storage/movable.h"
#include "storage/rocksdb/instance.h"
#include "storage/rules.h"

namespace holdfast::storage {

/// Decodes a value of a family of states. `path` names the instance in an error.
Result<LockerState> decode_locker(ByteView stored, const std::string& path);

/// The lockers of one shelf, in two families of an instance. The first: locker id || item key -> value; the second:
/// locker id -> its state. A locker's compare-and-set runs under the mutex of its stripe. Thread-safe.
class RocksLockers {
 public:
  explicit RocksLockers(RocksInstance& instance, std::size_t first_family = 0)
      : instance_(instance), items_(first_family), states_(first_family + 1), stripes_(kStripes) {}

  Result<std::optional<Bytes>> get(const LockerId& id, ByteView key) const;
  Result<LockerState> state(const LockerId& id) const;  ///< does not wait for a write to this locker
  /// As Store::fetch, for reads that name their keys.
  std::vector<Result<LockerContent>> fetch(std::span<const LockerRead> reads) const;
  /// The changes at `which`, under one sync; their results go to the same places. `places`: as MovableStore::place.
  void apply(std::span<const LockerChange> changes, std::span<const std::size_t> which,
             std::vector<Result<Version>>& results, bool places = false);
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
  static constexpr std::size_t kStripes = 16384;  // so many that batches of a hundred seldom wait for each other
  using Locks = std::vector<std::unique_lock<std::mutex>>;

  /// What guards the lockers of a stripe while they change, and the state of the one seen last: it is asked for before
  /// a change and again when that is applied.
  struct Stripe {
    std::mutex mutex;
    std::optional<std::pair<LockerId, LockerState>> last;
  };

  std::size_t stripe(const LockerId& id) const;
  /// With the locker's stripe locked.
  Result<LockerState> locked_state(const LockerId& id) const;
  Result<LockerState> stored_state(const LockerId& id) const;
  Result<LockerState> state_from(const Result<std::optional<Bytes>>& read) const;
  static Bytes item_key(const LockerId& id, ByteView key);
  void fetch_versions(std::span<const LockerRead> reads, std::span<Result<LockerContent>> out) const;
  void fetch_items(std::span<const LockerRead> reads, std::span<Result<LockerContent>> out) const;
  Locks lock(std::vector<std::size_t> stripes);
  Result<void> compact(std::span<const LockerId> ids);
  /// An empty bound is open.
  Result<void> compact(ByteView first, ByteView last);
  /// The files in the instance's folder that are, or were, tables of this shelf's items.
  Result<std::set<std::string>> item_tables() const;

  RocksInstance& instance_;
  const std::size_t items_, states_;
  mutable std::vector<Stripe> stripes_;
  /// What a shred removed, and no search has found to be gone yet: the next one has to.
  struct {
    std::vector<LockerId> ids;
    std::vector<Bytes> values;
  } unproven_;
};

}  // namespace holdfast::storage
