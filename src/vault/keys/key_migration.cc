#include "vault/keys/key_migration.h"

#include <algorithm>

#include "vault/files/snapshot_shelf.h"
#include "vault/keys/wrapped_keys.h"

namespace holdfast::vault {
namespace {

/// So many keys share one sync.
constexpr std::size_t kKeysPerStep = 512;

bool is_own_key_locker(const LockerId& locker) {
  return locker == kVaultLocker || locker == kTodoLocker || locker.view().starts_with(kSnapshotLockerPrefix) ||
         std::ranges::find(kTreeRootLockers, locker) != kTreeRootLockers.end();
}

/// A key locker takes precedence over the tree, so it is removed only after its key is there.
Result<void> move_to_tree(storage::Store& store, KeyTree& tree, std::span<const LockerId> lockers) {
  std::vector<storage::LockerRead> reads;
  reads.reserve(lockers.size());
  for (const LockerId& locker : lockers) reads.push_back({locker, std::vector<Bytes>{Bytes(kKeyItem)}});
  const auto contents = store.fetch(storage::Shelf::keys, reads);
  for (const auto& content : contents) HF_CHECK(content);
  const auto copy = [&](std::size_t i, const std::optional<Bytes>&) -> Result<std::optional<Bytes>> {
    return contents[i]->items.empty() ? std::nullopt : std::optional(contents[i]->items.front().value);
  };
  for (const Result<void>& each : tree.update(lockers, copy)) HF_CHECK(each);
  return store.remove(storage::Shelf::keys, lockers);
}

}  // namespace

Result<bool> has_key_lockers(const storage::Store& store) {
  // A listing would have to skip every removed key locker.
  HF_TRY(const auto mark, store.get(storage::Shelf::keys, kVaultLocker, kMigratedItem));
  if (mark) return false;
  HF_TRY(const auto lockers, store.list(storage::Shelf::keys, kTreeRootLockers.back(), 1));
  return !lockers.empty();
}

Result<void> migrate_key_lockers(storage::Store& store, KeyTree& tree,
                                 const std::function<void(unsigned percent)>& on_progress) {
  HF_TRY(const auto marked, store.get(storage::Shelf::keys, kVaultLocker, kMigratedItem));
  if (marked) return {};
  for (std::optional<LockerId> after;;) {
    HF_TRY(auto lockers, store.list(storage::Shelf::keys, after, kKeysPerStep));
    if (lockers.empty()) break;
    after = lockers.back();
    // Locker ids are evenly distributed.
    if (on_progress) on_progress(lockers.front().bytes.front() * 100U / 256U);
    std::erase_if(lockers, is_own_key_locker);
    if (!lockers.empty()) HF_CHECK(move_to_tree(store, tree, lockers));
  }
  // Erasures shred only the tree, so nothing of the key lockers may be left in the engine's files.
  HF_CHECK(store.shred_removed_keys([] { return false; }));
  const storage::LockerChange mark{
      storage::Shelf::keys, kVaultLocker, storage::kAnyVersion, {{Bytes(kMigratedItem), "1"}}, {}};
  HF_CHECK(store.apply({&mark, 1}).front());
  if (on_progress) on_progress(100);
  return {};
}

}  // namespace holdfast::vault
