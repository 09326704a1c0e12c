#include "vault/keys/wrapped_keys.h"

#include <algorithm>

#include "base/priority.h"
#include "vault/files/snapshot_shelf.h"
#include "vault/records/items.h"

namespace holdfast::vault {
namespace {

/// So many keys share one sync.
constexpr std::size_t kKeysPerBatch = 512;
/// A key changes only when it is created, erased, migrated or rewrapped.
constexpr int kRewrapTriesMax = 8;
/// A follower learns that the migration has ended by asking once in so many lookups.
constexpr unsigned kMissesPerRefresh = 256;

/// In kVaultLocker: the count of erasures at the last scrub.
constexpr std::string_view kKeysScrubbedItem = "scrubbed";

bool is_own_key_locker(const LockerId& locker) {
  return locker == kVaultLocker || locker == kTodoLocker || locker.view().starts_with(kSnapshotLockerPrefix) ||
         std::ranges::find(kTreeRootLockers, locker) != kTreeRootLockers.end();
}

Result<bool> is_marked_migrated(const storage::Store& store) {
  HF_TRY(const auto mark, store.get(storage::Shelf::keys, kVaultLocker, kMigratedItem));
  return mark.has_value();
}

}  // namespace

Result<void> WrappedKeys::open() {
  HF_CHECK(read_migrated());
  return tree_.check();
}

Result<void> WrappedKeys::read_migrated() {
  HF_TRY(const bool is_marked, is_marked_migrated(store_));
  if (is_marked) is_migrated_ = true;
  return {};
}

Result<bool> WrappedKeys::exist_in(const storage::Store& store) {
  HF_TRY(const auto nodes, store.list(storage::Shelf::key_tree, std::nullopt, 1));
  if (!nodes.empty()) return true;
  // A listing would have to skip every removed key locker.
  HF_TRY(const bool is_marked, is_marked_migrated(store));
  if (is_marked) return false;
  HF_TRY(const auto lockers, store.list(storage::Shelf::keys, kTreeRootLockers.back(), 1));
  return !lockers.empty();
}

std::vector<Result<storage::LockerContent>> WrappedKeys::fetch_key_lockers(std::span<const LockerId> lockers) const {
  std::vector<storage::LockerRead> reads;
  reads.reserve(lockers.size());
  for (const LockerId& locker : lockers) reads.push_back({locker, std::vector<Bytes>{Bytes(kKeyItem)}});
  return store_.fetch(storage::Shelf::keys, reads);
}

Result<bool> WrappedKeys::for_key_lockers(const Lockers& visit) const {
  for (std::optional<LockerId> after; !is_migrated_;) {
    HF_TRY(auto lockers, store_.list(storage::Shelf::keys, after, kKeysPerBatch));
    if (lockers.empty()) break;
    after = lockers.back();
    std::erase_if(lockers, is_own_key_locker);
    if (lockers.empty()) continue;
    HF_TRY(const bool goes_on, visit(lockers));
    if (!goes_on) return false;
  }
  return true;
}

// ---- Reading and adding
// The migration adds a key to the tree before it removes the key locker. A reader that looks in the opposite order
// therefore cannot miss a key.

Result<std::optional<Bytes>> WrappedKeys::find(const LockerId& locker) {
  if (!is_migrated_) {
    HF_TRY(std::optional<Bytes> wrapped, store_.get(storage::Shelf::keys, locker, kKeyItem));
    if (wrapped) return wrapped;
    if (++legacy_misses_ % kMissesPerRefresh == 0) HF_CHECK(read_migrated());
  }
  return tree_.find(locker);
}

std::vector<Result<Bytes>> WrappedKeys::find_or_add(std::span<const LockerId> lockers, const Make& make) {
  std::vector<Result<Bytes>> out(lockers.size(), Bytes());
  auto legacy = is_migrated_ ? std::vector<Result<storage::LockerContent>>() : fetch_key_lockers(lockers);
  // Only a new key needs its leaf's version. A remote store returns that with the key, and saves a round trip.
  auto known = is_migrated_ && store_.is_embedded() ? tree_.find_all(lockers)
                                                    : std::vector<Result<std::optional<Bytes>>>(lockers.size());
  std::vector<LockerId> rest;
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < lockers.size(); ++i) {
    if (std::optional<Bytes> wrapped = std::move(known[i]).value_or(std::nullopt)) {
      out[i] = *std::move(wrapped);
    } else if (legacy.empty() || (legacy[i] && legacy[i]->items.empty())) {
      rest.push_back(lockers[i]);
      positions.push_back(i);
    } else {
      out[i] = legacy[i] ? Result<Bytes>(legacy[i]->items.front().value) : tl::unexpected(legacy[i].error());
    }
  }
  const auto updated =
      tree_.update(rest, [&](std::size_t n, const std::optional<Bytes>& stored) -> Result<std::optional<Bytes>> {
        HF_TRY(Bytes wrapped, stored ? Result<Bytes>(*stored) : make(positions[n]));
        out[positions[n]] = wrapped;
        return stored ? std::nullopt : std::optional(std::move(wrapped));
      });
  for (std::size_t n = 0; n < updated.size(); ++n) {
    if (!updated[n]) out[positions[n]] = tl::unexpected<Error>(updated[n].error());
  }
  return out;
}

Result<void> WrappedKeys::visit(const std::function<bool(const LockerId&, ByteView)>& visit) {
  const auto visit_lockers = [&](std::span<const LockerId> lockers) -> Result<bool> {
    const auto contents = fetch_key_lockers(lockers);
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      if (!contents[i] && contents[i].error().code == Code::corrupt) continue;
      HF_CHECK(contents[i]);
      if (!contents[i]->items.empty() && !visit(lockers[i], contents[i]->items.front().value)) return false;
    }
    return true;
  };
  HF_TRY(const bool goes_on, for_key_lockers(visit_lockers));
  if (!goes_on) return {};
  return tree_.visit([&](std::span<const LockerId> lockers, std::span<const Result<Bytes>> keys) -> Result<bool> {
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      if (!keys[i] && keys[i].error().code == Code::corrupt) continue;
      HF_CHECK(keys[i]);
      if (!visit(lockers[i], *keys[i])) return false;
    }
    return true;
  });
}

// ---- Rewrapping

Result<void> WrappedKeys::rewrap_key_lockers(std::vector<LockerId> lockers, const Rewrap& rewrap) {
  for (int tries = 0; !lockers.empty() && tries < kRewrapTriesMax; ++tries) {
    const auto contents = fetch_key_lockers(lockers);
    std::vector<storage::LockerChange> changes;
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      HF_CHECK(contents[i]);
      if (contents[i]->items.empty()) continue;
      HF_TRY(std::optional<Bytes> next, rewrap(lockers[i], contents[i]->items.front().value));
      if (!next) continue;
      changes.push_back({storage::Shelf::keys, lockers[i], contents[i]->version, {{Bytes(kKeyItem), *next}}, {}});
    }
    lockers.clear();
    if (changes.empty()) break;
    const auto applied = store_.apply(changes);
    for (std::size_t i = 0; i < applied.size(); ++i) {
      if (applied[i]) continue;
      if (applied[i].error().code != Code::conflict) return tl::unexpected<Error>(applied[i].error());
      lockers.push_back(changes[i].locker);
    }
  }
  if (lockers.empty()) return {};
  return fail(Code::unavailable, "vault.rotation.contended", place(lockers.front(), kKeyItem),
              "a key kept changing during the rotation; run the rotation again");
}

Result<std::uint64_t> WrappedKeys::rewrap_tree(const Rewrap& rewrap) {
  std::uint64_t count = 0;
  std::vector<LockerId> waiting;
  const auto flush = [&]() -> Result<void> {
    const auto update = [&](std::size_t i, const std::optional<Bytes>& stored) -> Result<std::optional<Bytes>> {
      return stored ? rewrap(waiting[i], *stored) : std::optional<Bytes>();
    };
    for (const Result<void>& each : tree_.update(waiting, update)) HF_CHECK(each);
    count += waiting.size();
    waiting.clear();
    return {};
  };
  HF_CHECK(tree_.visit([&](std::span<const LockerId> lockers, std::span<const Result<Bytes>>) -> Result<bool> {
    for (const LockerId& locker : lockers) {
      waiting.push_back(locker);
      if (waiting.size() == kKeysPerBatch) HF_CHECK(flush());
    }
    return true;
  }));
  HF_CHECK(flush());
  return count;
}

Result<std::uint64_t> WrappedKeys::rewrap_all(const Rewrap& rewrap) {
  HF_CHECK(rewrap_key_lockers({kVaultLocker}, rewrap));
  // The migration pauses, because it could move a key with its old wrapping behind the pass over the tree.
  const std::lock_guard lock(rewrap_mutex_);
  std::uint64_t count = 1;
  HF_CHECK(for_key_lockers([&](std::span<const LockerId> lockers) -> Result<bool> {
    HF_CHECK(rewrap_key_lockers({lockers.begin(), lockers.end()}, rewrap));
    count += lockers.size();
    return true;
  }));
  HF_TRY(const std::uint64_t in_tree, rewrap_tree(rewrap));
  return count + in_tree;
}

// ---- Shredding and migrating

Result<void> WrappedKeys::shred(std::span<const LockerId> lockers) {
  // Without the lock, a step of the migration could put back a key that it read before.
  const std::lock_guard lock(migration_mutex_);
  if (!is_migrated_) HF_CHECK(store_.shred(storage::Shelf::keys, lockers));
  return tree_.shred(lockers);
}

Result<void> WrappedKeys::scrub(std::uint64_t erasures, const std::function<bool()>& stop) {
  if (erasures == 0) return {};
  Bytes count;
  put_u64(count, erasures);
  const std::lock_guard lock(scrub_mutex_);
  HF_TRY(const auto scrubbed, store_.get(storage::Shelf::keys, kVaultLocker, kKeysScrubbedItem));
  if (scrubbed == count) return {};
  HF_TRY(const bool is_scrubbed, store_.scrub_key_tree(stop));
  if (!is_scrubbed) return {};
  const storage::LockerChange mark{
      storage::Shelf::keys, kVaultLocker, storage::kAnyVersion, {{Bytes(kKeysScrubbedItem), count}}, {}};
  HF_CHECK(store_.apply({&mark, 1}).front());
  return {};
}

Result<void> WrappedKeys::move_to_tree(std::span<const LockerId> lockers) {
  const std::lock_guard lock(migration_mutex_);
  const auto contents = fetch_key_lockers(lockers);
  for (const auto& content : contents) HF_CHECK(content);
  const auto copy = [&](std::size_t i, const std::optional<Bytes>&) -> Result<std::optional<Bytes>> {
    yield_now_and_then();
    return contents[i]->items.empty() ? std::nullopt : std::optional(contents[i]->items.front().value);
  };
  for (const Result<void>& each : tree_.update(lockers, copy)) HF_CHECK(each);
  return store_.remove(storage::Shelf::keys, lockers);
}

Result<void> WrappedKeys::migrate(const std::function<bool()>& stop) {
  if (is_migrated_) return {};
  // A key locker is removed once it is moved, so the listing is the only cursor that a restart needs.
  const auto step = [&](std::span<const LockerId> lockers) -> Result<bool> {
    // A rotation can take hours, and the caller has other work.
    const std::unique_lock no_rotation(rewrap_mutex_, std::try_to_lock);
    if (!no_rotation || stop()) return false;
    HF_CHECK(move_to_tree(lockers));
    percent_migrated_ = lockers.back().bytes.front() * 100u / 256u;
    return true;
  };
  HF_TRY(const bool is_moved, for_key_lockers(step));
  if (!is_moved) return {};
  // Erasures stop shredding key lockers after the mark, so nothing of them may be left in the engine's files.
  HF_TRY(const bool is_shredded, store_.shred_removed_keys(stop));
  if (!is_shredded) return {};
  const storage::LockerChange mark{
      storage::Shelf::keys, kVaultLocker, storage::kAnyVersion, {{Bytes(kMigratedItem), "1"}}, {}};
  HF_CHECK(store_.apply({&mark, 1}).front());
  is_migrated_ = true;
  return {};
}

}  // namespace holdfast::vault
