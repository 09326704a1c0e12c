#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/fair_mutex.h"
#include "base/secret.h"
#include "storage/rados/cluster.h"
#include "storage/rados/keyring.h"

/// How an erasure can be shown where no file can be searched. Every locker on the shelf of keys has a secret of its
/// own, under which its values are sealed. The secrets of many lockers lie together in the cluster, in one of 256
/// *drawers*, sealed under the drawer's key. To destroy a secret, it is deleted, the others of its drawer are
/// re-encrypted under a new key, and the old key is dropped from the keyring (keyring.h). Re-encryption proceeds a page
/// at a time, and the drawer records its progress.
namespace holdfast::storage {

class ShelfKeys {
 public:
  ShelfKeys(Cluster& cluster, Keyring& keyring) : cluster_(cluster), keyring_(keyring) {}

  /// Is the key of every drawer here? Only reads. Errors: corrupt "storage.shelf.key".
  Result<void> check() const;

  /// In the order of `lockers`.
  Result<std::vector<Secret>> find(std::span<const LockerId> lockers) const;
  /// Of lockers that have none yet; in the cluster on return. Whoever is first decides.
  Result<std::vector<Secret>> make(std::span<const LockerId> lockers);

  using Drawer = std::uint8_t;
  static constexpr unsigned kDrawers = 256;
  /// Locker ids are keyed hashes, so any byte spreads them; the first chooses the listing.
  static Drawer drawer_of(const LockerId& locker) { return locker.bytes.back(); }
  static std::set<Drawer> all_drawers();

  /// Deletes the secrets of these lockers, and marks their drawers for `rekey`. Nobody may write them during the call.
  Result<void> discard(std::span<const LockerId> lockers);
  /// A page of the lockers that have a secret in this drawer, in id order. Empty: there are no more.
  Result<std::vector<LockerId>> owners(Drawer drawer, const std::optional<LockerId>& after) const;
  /// Returns true once the keyring has no key that ever encrypted a secret discarded from these drawers, and false if
  /// `stop` ended it early. The deadline applies to each step, and a later call continues after the last one.
  Result<bool> rekey(std::set<Drawer> drawers, const std::function<bool()>& stop);
  /// No key is made or dropped while the result lives.
  std::unique_lock<FairMutex> pause() { return std::unique_lock(change_); }

 private:
  struct Step;
  /// One step for each drawer. Takes finished drawers out of `unfinished`, and returns whether any drawer advanced.
  Result<bool> advance(std::span<const Drawer> drawers, std::set<Drawer>& unfinished);
  Result<void> send(Step& step) const;
  /// The drawer's key, and the next one while it is being re-encrypted.
  Result<std::vector<Key256>> keys_of(Drawer drawer, const Read& read) const;

  Result<Key256> key(Drawer drawer, const std::string& name) const;
  /// Makes a key for each, on disk on return; answers their names.
  Result<std::map<Drawer, std::string>> new_keys(const std::vector<Drawer>& drawers);
  /// Names of the drawer's keys in the keyring.
  std::vector<std::string> names(Drawer drawer) const;

  Cluster& cluster_;
  Keyring& keyring_;
  FairMutex change_;  ///< held while drawers or keys change, for one step at a time
};

}  // namespace holdfast::storage
