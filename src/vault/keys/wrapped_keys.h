#pragma once

#include <functional>
#include <mutex>

#include "vault/keys/key_tree.h"

namespace holdfast::vault {

/// The item of a locker on the keys shelf that holds its wrapped key.
inline constexpr std::string_view kKeyItem = "key";
/// Lockers of the vault's own on the keys shelf. A subject's locker is a MAC, which equals one with odds of 2^-128.
inline constexpr LockerId kVaultLocker{};  ///< the vault's own key, history
inline constexpr LockerId kTodoLocker{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};  ///< locker → pseudonym
/// In kVaultLocker: present once every subject's key is in the key tree, and nowhere else.
inline constexpr std::string_view kMigratedItem = "tree";

/// Each subject's data key, wrapped by the root key, in the key tree. Thread-safe.
class WrappedKeys {
 public:
  /// Returns the new wrapped key of the locker at this position.
  using Make = std::function<Result<Bytes>(std::size_t)>;
  /// Returns the key to store instead, or nothing to keep it.
  using Rewrap = std::function<Result<std::optional<Bytes>>(const LockerId&, ByteView wrapped)>;

  explicit WrappedKeys(storage::Store& store) : store_(store), tree_(store) {}

  /// Call it once, before anything else. It finishes the migration of key_migration.h.
  Result<void> open(const std::function<void(unsigned percent)>& on_migration = {});
  /// Whether the store has any subject's key, or had one.
  static Result<bool> exist_in(const storage::Store& store);

  Result<std::optional<Bytes>> find(const LockerId& locker) { return tree_.find(locker); }
  /// Returns the key of each locker, after storing a new one for those that have none. The lockers must be distinct.
  /// `make` runs after the lookup, and may be called several times for one locker.
  std::vector<Result<Bytes>> find_or_add(std::span<const LockerId> lockers, const Make& make);
  /// Visits every key that is not damaged until `visit` returns false.
  Result<void> visit(const std::function<bool(const LockerId&, ByteView wrapped)>& visit);
  /// Applies `rewrap` to the vault's own key and to every subject's. Returns the number of keys.
  Result<std::uint64_t> rewrap_all(const Rewrap& rewrap);
  /// On return, these keys cannot be recovered from the store. Call it again after an error or a crash.
  Result<void> shred(std::span<const LockerId> lockers) { return tree_.shred(lockers); }
  /// Removes the ciphertext of shredded keys from the engine's files, unless that was done after the same number of
  /// erasures. An earlier backup has the leaf keys that decrypt it.
  Result<void> scrub(std::uint64_t erasures, const std::function<bool()>& stop);
  /// Wipes cached keys, after another process has shredded.
  void forget() { tree_.forget(); }

 private:
  Result<void> rewrap_own_key(const Rewrap& rewrap);

  storage::Store& store_;
  KeyTree tree_;
  std::mutex scrub_mutex_;
};

}  // namespace holdfast::vault
