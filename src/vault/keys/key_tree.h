#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "storage/store.h"
#include "vault/keys/key_branches.h"

namespace holdfast::vault {

/// A map from locker ids to small secrets, from which secrets can be destroyed without rewriting the others' files.
///
/// The first two bytes of an id select one of 65,536 leaves, and each secret is encrypted under its leaf's key. To
/// destroy a secret, the rest of its leaf is re-encrypted under a new key, and so is each node above it. The engine
/// then shreds only the old root. The secret's ciphertext may remain on disk, but no key to it does.
///
/// Thread-safe. One process writes; any number may read.
class KeyTree {
 public:
  /// Gets the position in `ids` and the stored secret, if any. Returns the secret to store, or nothing to leave it as
  /// it is. It is called again if the leaf changed meanwhile.
  using Update = std::function<Result<std::optional<Bytes>>(std::size_t, const std::optional<Bytes>&)>;
  /// Gets the entries of several leaves, and returns whether to continue.
  using Visit = std::function<Result<bool>(std::span<const LockerId>, std::span<const Result<Bytes>>)>;

  explicit KeyTree(storage::Store& store) : store_(store), branches_(store) {}

  /// Fails if the tree exists and its root does not open it.
  Result<void> check() { return branches_.check(); }
  Result<std::optional<Bytes>> find(const LockerId& id);
  std::vector<Result<std::optional<Bytes>>> find_all(std::span<const LockerId> ids);
  /// Reads all leaves at once and writes them with one sync. The ids must be distinct. Returns one result for each.
  std::vector<Result<void>> update(std::span<const LockerId> ids, const Update& update);
  /// Visits at least the secrets that exist throughout the call.
  Result<void> visit(const Visit& visit);
  /// On return, these secrets cannot be recovered from the store. After an error or a crash, call it again with the
  /// same ids: it skips the leaves that are finished.
  Result<void> shred(std::span<const LockerId> ids);
  /// Wipes cached keys, after another process has shredded.
  void forget() { branches_.forget(); }

 private:
  /// Positions in a list of ids, by leaf.
  using Positions = std::map<LockerId, std::vector<std::size_t>>;
  /// Item keys to delete, by leaf.
  using Doomed = std::map<LockerId, std::vector<Bytes>>;

  /// Decrypts an entry. Returns nothing if it has been removed since it was read.
  Result<std::optional<Bytes>> open(const LockerId& id, Bytes sealed);
  /// Returns the leaves that another writer changed first.
  Positions try_update(const Positions& leaves, std::span<const LockerId> ids, const Update& update,
                       std::vector<Result<void>>& out);
  storage::LockerChange draft_update(const LockerId& leaf, const storage::LockerContent& content,
                                     std::span<const std::size_t> positions, std::span<const LockerId> ids,
                                     const Update& update, std::vector<Result<void>>& out);
  /// Encrypts the values that `changes` put.
  Result<void> seal_puts(std::vector<storage::LockerChange>& changes);

  // ---- key_tree_shred.cc
  /// Returns whether any of the leaves has a branch.
  Result<bool> shred_step(const Doomed& step);
  /// Changes the version of each leaf. Returns the leaves that another writer changed first.
  Result<std::vector<LockerId>> apply_to_leaves(std::vector<storage::LockerChange> changes);
  /// Deletes the doomed entries, and re-encrypts the others under their leaf's newest key.
  Result<void> rewrite_leaves(std::vector<LockerId> leaves, const Doomed& doomed);
  Result<storage::LockerChange> draft_rewrite(const LockerId& leaf, const storage::LockerContent& content,
                                              const std::vector<Bytes>& doomed);

  storage::Store& store_;
  KeyBranches branches_;
  std::mutex shred_mutex_;
};

/// The locker on the key tree shelf that holds this id's secret: its first two bytes, then zeros.
LockerId leaf_of(const LockerId& id);
/// The associated data of an entry.
Bytes key_entry_context(ByteView id);
/// unavailable "vault.key_tree.contended".
std::unexpected<Error> leaf_contended(const LockerId& leaf);

/// A write to a leaf is retried this often while other writers change the leaf first.
inline constexpr int kLeafTriesMax = 64;
/// So many leaves are in memory together: about 20 MB at 170 million subjects.
inline constexpr std::size_t kLeavesPerRead = 64;

}  // namespace holdfast::vault
