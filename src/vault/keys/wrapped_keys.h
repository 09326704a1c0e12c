#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include "base/fair_mutex.h"
#include "vault/keys/key_tree.h"

namespace holdfast::vault {

/// The item of a locker on the keys shelf that holds its wrapped key.
inline constexpr std::string_view kKeyItem = "key";
/// Lockers of the vault's own on the keys shelf. A subject's locker is a MAC, which equals one with odds of 2^-128.
inline constexpr LockerId kVaultLocker{};  ///< the vault's own key, history
inline constexpr LockerId kTodoLocker{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};  ///< locker → pseudonym
/// In kVaultLocker: present once every subject's key is in the key tree, and nowhere else.
inline constexpr std::string_view kMigratedItem = "tree";

/// Each subject's data key, wrapped by the root key.
///
/// The keys are in the key tree. Store format 6 and Ceph store format 1 have one key locker per subject instead.
/// `migrate` moves those while the store is in use, and until then a key locker takes precedence over the tree.
/// Thread-safe.
class WrappedKeys {
 public:
  /// Returns the new wrapped key of the locker at this position.
  using Make = std::function<Result<Bytes>(std::size_t)>;
  /// Returns the key to store instead, or nothing to keep it.
  using Rewrap = std::function<Result<std::optional<Bytes>>(const LockerId&, ByteView wrapped)>;

  explicit WrappedKeys(storage::Store& store) : store_(store), tree_(store) {}

  /// Call it once, before anything else.
  Result<void> open();
  /// Whether the store has any subject's key, or had one.
  static Result<bool> exist_in(const storage::Store& store);

  Result<std::optional<Bytes>> find(const LockerId& locker);
  /// Returns the key of each locker, after storing a new one for those that have none. The lockers must be distinct.
  /// `make` runs after the lookup, and may be called several times for one locker.
  std::vector<Result<Bytes>> find_or_add(std::span<const LockerId> lockers, const Make& make);
  /// Visits every key that is not damaged until `visit` returns false. A key that migrates meanwhile may come twice.
  Result<void> visit(const std::function<bool(const LockerId&, ByteView wrapped)>& visit);
  /// Applies `rewrap` to the vault's own key and to every subject's. Returns the number of keys.
  Result<std::uint64_t> rewrap_all(const Rewrap& rewrap);
  /// On return, these keys cannot be recovered from the store. Call it again after an error or a crash.
  Result<void> shred(std::span<const LockerId> lockers);
  /// Removes the ciphertext of shredded keys from the engine's files, unless that was done after the same number of
  /// erasures. An earlier backup has the leaf keys that decrypt it.
  Result<void> scrub(std::uint64_t erasures, const std::function<bool()>& stop);
  /// Wipes cached keys, after another process has shredded.
  void forget() { tree_.forget(); }

  bool is_migrated() const { return is_migrated_; }
  /// An estimate below 100, from the position among the evenly distributed locker ids.
  unsigned percent_migrated() const { return percent_migrated_; }
  /// Moves the key lockers into the tree until none is left, `stop` returns true or a rotation runs. A later call
  /// continues.
  Result<void> migrate(const std::function<bool()>& stop);

 private:
  using Lockers = std::function<Result<bool>(std::span<const LockerId>)>;
  /// Visits the subjects' key lockers in batches until `visit` returns false. Returns whether it reached the end.
  Result<bool> for_key_lockers(const Lockers& visit) const;
  std::vector<Result<storage::LockerContent>> fetch_key_lockers(std::span<const LockerId> lockers) const;
  Result<void> rewrap_key_lockers(std::vector<LockerId> lockers, const Rewrap& rewrap);
  Result<std::uint64_t> rewrap_tree(const Rewrap& rewrap);
  Result<void> move_to_tree(std::span<const LockerId> lockers);
  Result<void> read_migrated();

  storage::Store& store_;
  KeyTree tree_;
  std::atomic<bool> is_migrated_ = false;
  std::atomic<unsigned> percent_migrated_ = 0, legacy_misses_ = 0;
  std::mutex scrub_mutex_;
  std::mutex rewrap_mutex_;    ///< locked before migration_mutex_
  FairMutex migration_mutex_;  ///< held for one step of the migration, so that an erasure waits for one at most
};

}  // namespace holdfast::vault
