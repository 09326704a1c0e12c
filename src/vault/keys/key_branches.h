#pragma once

#include <array>
#include <map>
#include <memory>
#include <mutex>

#include "storage/store.h"
#include "vault/keys/key_node.h"

namespace holdfast::vault {

/// The two lockers on the keys shelf that hold the tree's root in turn.
inline constexpr std::array<LockerId, 2> kTreeRootLockers{
    {{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xf0}}, {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xf1}}}};

/// corrupt "vault.key_tree.damaged".
std::unexpected<Error> key_tree_damaged(const LockerId& locker);

/// The levels of the key tree above the leaves, with a cache. A branch holds the keys of 256 leaves, the trunk holds
/// the keys of the 256 branches, and the root is the key of the trunk.
///
/// The store has no atomicity across lockers, so one rule keeps the tree readable after any crash: a key is stored in
/// the parent before it is used, and is dropped only after a conditional write has moved the child to a newer key. The
/// condition also rejects an earlier write that timed out and is still in flight.
///
/// Thread-safe. Only one process writes, and it runs one key replacement at a time.
class KeyBranches {
 public:
  struct Node {
    storage::Version version = 0;
    KeyNode keys;
    std::size_t root = 0;  ///< of the trunk: which of kTreeRootLockers holds its key
  };
  /// Null if the node does not exist yet.
  using NodePtr = std::shared_ptr<const Node>;
  /// Leaves, by their branch.
  using Leaves = std::map<std::uint8_t, KeyNode::Slots>;

  explicit KeyBranches(storage::Store& store) : store_(store) {}

  /// Fails if the tree exists and its trunk is missing or does not open.
  Result<void> check();
  /// From the cache if possible. In the writing process, the cache is never behind an acknowledged write.
  Result<NodePtr> branch(std::uint8_t index);
  Result<NodePtr> reload_branch(std::uint8_t index);
  /// Creates those that do not exist, with keys for all of their leaves.
  Result<void> create_branches(const KeyNode::Slots& indices);
  /// Wipes the cache, which may hold keys that another process has destroyed.
  void forget();

  /// The three steps of a key replacement, in order. The caller re-encrypts the leaves after the first. The branches
  /// must exist.
  Result<void> add_leaf_keys(const Leaves& leaves);
  Result<void> drop_old_leaf_keys(const Leaves& leaves);
  /// On return, no key that was dropped before can be recovered from the store.
  Result<void> replace_root();

 private:
  static constexpr std::size_t kTrunk = KeyNode::kSlots;  ///< its index, after those of the branches
  struct Replacement {
    std::size_t index;
    Node node;  ///< with the version that it replaces
    const Key256* key;
  };

  NodePtr cached(std::size_t index) const;
  std::uint64_t generation() const;
  /// Does nothing if forget() was called since `generation`.
  void cache(std::size_t index, NodePtr node, std::uint64_t generation);

  // The caller of these holds io_mutex_.
  Result<NodePtr> node(std::size_t index);
  Result<NodePtr> existing_node(std::size_t index);
  Result<NodePtr> load(std::size_t index);
  Result<std::optional<Node>> open_trunk(ByteView sealed) const;
  Result<std::optional<Node>> open_branch(std::size_t index, ByteView sealed);
  Result<std::optional<Key256>> root(std::size_t which) const;
  Result<Key256> create_root(std::size_t which);
  Result<void> create_trunk();
  using Change = KeyNode (KeyNode::*)(const KeyNode::Slots&) const;
  Result<void> change_trunk(Change change, const KeyNode::Slots& slots);
  Result<void> change_branches(Change change, const Leaves& leaves);
  Result<void> write(std::vector<Replacement> replacements);

  storage::Store& store_;
  std::mutex io_mutex_;  ///< held while nodes are loaded or written, so that a load cannot cache an outdated node
  /// False until this process has shredded the unused root locker: a crash may have interrupted that.
  bool is_spare_root_shredded_ = false;

  mutable std::mutex cache_mutex_;
  std::array<NodePtr, kTrunk + 1> cache_;
  std::uint64_t generation_ = 0;
};

}  // namespace holdfast::vault
