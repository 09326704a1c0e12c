#include "vault/keys/key_branches.h"

#include "vault/keys/cipher.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kNodeItem = "node";
constexpr std::string_view kRootItem = "root";

/// The last byte tells a branch (1) and the trunk (2) from a leaf (0).
LockerId node_locker(std::size_t index) {
  LockerId out{};
  out.bytes.front() = static_cast<std::uint8_t>(index);
  out.bytes.back() = index < KeyNode::kSlots ? 1 : 2;
  return out;
}

Bytes node_context(std::size_t index) { return "key tree node " + Bytes(node_locker(index).view()); }

std::optional<KeyNode> open_node(std::span<const Key256> keys, std::size_t index, ByteView sealed) {
  Bytes plain;
  if (!unseal_with_any(keys, node_context(index), sealed, plain)) return std::nullopt;
  auto out = KeyNode::decode(plain);
  wipe(plain);
  return out;
}

}  // namespace

std::unexpected<Error> key_tree_damaged(const LockerId& locker) {
  return fail(Code::corrupt, "vault.key_tree.damaged", "locker " + to_hex(locker.view()),
              "a part of the key tree is missing or cannot be decrypted; restore the keys from a backup");
}

// ---- The cache

KeyBranches::NodePtr KeyBranches::cached(std::size_t index) const {
  const std::lock_guard lock(cache_mutex_);
  return cache_[index];
}

std::uint64_t KeyBranches::generation() const {
  const std::lock_guard lock(cache_mutex_);
  return generation_;
}

void KeyBranches::cache(std::size_t index, NodePtr node, std::uint64_t generation) {
  const std::lock_guard lock(cache_mutex_);
  cache_[index] = generation == generation_ ? std::move(node) : nullptr;
}

void KeyBranches::forget() {
  const std::lock_guard lock(cache_mutex_);
  ++generation_;
  cache_.fill(nullptr);
}

// ---- Reading

Result<void> KeyBranches::check() {
  const std::lock_guard lock(io_mutex_);
  // The trunk is created first, so it must exist if any part of the tree did before.
  HF_TRY(const auto parts, store_.list(storage::Shelf::key_tree, std::nullopt, 1));
  HF_TRY(const std::optional<Key256> second_root, root(1));
  HF_CHECK(parts.empty() && !second_root ? node(kTrunk) : existing_node(kTrunk));
  return {};
}

Result<KeyBranches::NodePtr> KeyBranches::branch(std::uint8_t index) {
  if (NodePtr found = cached(index)) return found;
  const std::lock_guard lock(io_mutex_);
  return node(index);
}

Result<KeyBranches::NodePtr> KeyBranches::reload_branch(std::uint8_t index) {
  const std::lock_guard lock(io_mutex_);
  return load(index);
}

Result<KeyBranches::NodePtr> KeyBranches::node(std::size_t index) {
  if (NodePtr found = cached(index)) return found;
  return load(index);
}

Result<KeyBranches::NodePtr> KeyBranches::existing_node(std::size_t index) {
  HF_TRY(NodePtr found, node(index));
  if (!found) return key_tree_damaged(node_locker(index));
  return found;
}

Result<KeyBranches::NodePtr> KeyBranches::load(std::size_t index) {
  const storage::LockerRead read{node_locker(index), std::vector<Bytes>{Bytes(kNodeItem)}};
  // Another process may replace the node's key meanwhile. The node is damaged only if it fails twice unchanged.
  for (Bytes before;;) {
    const std::uint64_t started = generation();
    HF_TRY(storage::LockerContent content, std::move(store_.fetch(storage::Shelf::key_tree, {&read, 1}).front()));
    if (content.items.empty()) return NodePtr();
    Bytes& sealed = content.items.front().value;
    HF_TRY(std::optional<Node> opened, index == kTrunk ? open_trunk(sealed) : open_branch(index, sealed));
    if (opened) {
      opened->version = content.version;
      auto out = std::make_shared<const Node>(std::move(*opened));
      cache(index, out, started);
      return out;
    }
    if (sealed == before) return key_tree_damaged(read.locker);
    before = std::move(sealed);
  }
}

Result<std::optional<KeyBranches::Node>> KeyBranches::open_trunk(ByteView sealed) const {
  for (std::size_t which = 0; which < kTreeRootLockers.size(); ++which) {
    HF_TRY(const std::optional<Key256> key, root(which));
    if (!key) continue;
    if (auto keys = open_node({&*key, 1}, kTrunk, sealed)) return Node{0, std::move(*keys), which};
  }
  return std::optional<Node>();
}

Result<std::optional<KeyBranches::Node>> KeyBranches::open_branch(std::size_t index, ByteView sealed) {
  for (const bool reloads : {false, true}) {
    HF_TRY(const NodePtr trunk, reloads ? load(kTrunk) : node(kTrunk));
    if (!trunk) continue;
    auto keys = open_node(trunk->keys.keys(static_cast<std::uint8_t>(index)), index, sealed);
    if (keys) return Node{0, std::move(*keys)};
  }
  return std::optional<Node>();
}

Result<std::optional<Key256>> KeyBranches::root(std::size_t which) const {
  HF_TRY(std::optional<Bytes> raw, store_.get(storage::Shelf::keys, kTreeRootLockers[which], kRootItem));
  if (!raw) return std::optional<Key256>();
  auto key = Key256::from(*raw);
  wipe(*raw);
  if (!key) return key_tree_damaged(kTreeRootLockers[which]);
  return std::optional<Key256>(std::move(*key));
}

// ---- Writing

Result<void> KeyBranches::write(std::vector<Replacement> replacements) {
  if (replacements.empty()) return {};
  std::vector<storage::LockerChange> changes;
  for (const Replacement& each : replacements) {
    Bytes plain = each.node.keys.encode();
    Bytes sealed;
    seal(*each.key, node_context(each.index), plain, sealed);
    wipe(plain);
    changes.push_back({storage::Shelf::key_tree, node_locker(each.index), each.node.version, {}, {}});
    changes.back().puts.push_back({Bytes(kNodeItem), std::move(sealed)});
  }
  const std::uint64_t started = generation();
  const auto applied = store_.apply(changes);
  Result<void> out;
  for (std::size_t i = 0; i < applied.size(); ++i) {
    Replacement& each = replacements[i];
    if (applied[i]) {
      each.node.version = *applied[i];
      cache(each.index, std::make_shared<const Node>(std::move(each.node)), started);
    } else {
      cache(each.index, nullptr, started);  // a failed write may have been applied
      out = std::unexpected<Error>(applied[i].error());
    }
  }
  return out;
}

Result<Key256> KeyBranches::create_root(std::size_t which) {
  Key256 key = Key256::random();
  storage::LockerChange change{storage::Shelf::keys, kTreeRootLockers[which], 0, {}, {}};
  change.puts.push_back({Bytes(kRootItem), Bytes(key.view())});
  const auto applied = store_.apply({&change, 1});
  wipe(change.puts.front().value);
  HF_CHECK(applied.front());
  return key;
}

Result<void> KeyBranches::create_trunk() {
  HF_TRY(std::optional<Key256> key, root(0));
  if (!key) {
    HF_TRY(key, create_root(0));
  }
  std::vector<Replacement> trunk;
  trunk.push_back({kTrunk, Node{0, KeyNode::random()}, key ? &*key : nullptr});
  return write(std::move(trunk));
}

Result<void> KeyBranches::create_branches(const KeyNode::Slots& indices) {
  std::vector<std::size_t> unknown;
  for (std::size_t index = 0; index < indices.size(); ++index) {
    if (indices[index] && !cached(index)) unknown.push_back(index);
  }
  if (unknown.empty()) return {};
  const std::lock_guard lock(io_mutex_);
  HF_TRY(const NodePtr before, node(kTrunk));
  if (!before) HF_CHECK(create_trunk());
  HF_TRY(const NodePtr trunk, existing_node(kTrunk));
  std::vector<Replacement> created;
  for (const std::size_t index : unknown) {
    HF_TRY(const NodePtr found, node(index));
    if (found) continue;
    created.push_back({index, Node{0, KeyNode::random()}, &trunk->keys.keys(static_cast<std::uint8_t>(index)).front()});
  }
  return write(std::move(created));
}

// ---- Replacing keys

Result<void> KeyBranches::change_trunk(Change change, const KeyNode::Slots& slots) {
  HF_TRY(const NodePtr trunk, existing_node(kTrunk));
  HF_TRY(const std::optional<Key256> key, root(trunk->root));
  if (!key) return key_tree_damaged(kTreeRootLockers[trunk->root]);
  std::vector<Replacement> changed;
  changed.push_back({kTrunk, Node{trunk->version, (trunk->keys.*change)(slots), trunk->root}, &*key});
  return write(std::move(changed));
}

Result<void> KeyBranches::change_branches(Change change, const Leaves& leaves) {
  HF_TRY(const NodePtr trunk, existing_node(kTrunk));
  std::vector<Replacement> changed;
  for (const auto& [index, slots] : leaves) {
    HF_TRY(const NodePtr found, existing_node(index));
    changed.push_back({index, Node{found->version, (found->keys.*change)(slots)}, &trunk->keys.keys(index).front()});
  }
  return write(std::move(changed));
}

Result<void> KeyBranches::add_leaf_keys(const Leaves& leaves) {
  const std::lock_guard lock(io_mutex_);
  return change_branches(&KeyNode::with_new_keys, leaves);
}

Result<void> KeyBranches::drop_old_leaf_keys(const Leaves& leaves) {
  KeyNode::Slots indices;
  for (const auto& each : leaves) indices.set(each.first);
  const std::lock_guard lock(io_mutex_);
  // Earlier versions of a branch stay on disk with the old leaf keys, so the branch's key must be replaced too.
  HF_CHECK(change_trunk(&KeyNode::with_new_keys, indices));
  HF_CHECK(change_branches(&KeyNode::without_old_keys, leaves));
  return change_trunk(&KeyNode::without_old_keys, indices);
}

Result<void> KeyBranches::replace_root() {
  // Shredding may wait for a backup, so io_mutex_ is not held during it.
  std::unique_lock lock(io_mutex_);
  HF_TRY(const NodePtr trunk, existing_node(kTrunk));
  const std::size_t spare = 1 - trunk->root;
  lock.unlock();
  if (!std::exchange(is_spare_root_shredded_, false)) {
    HF_CHECK(store_.shred(storage::Shelf::keys, {&kTreeRootLockers[spare], 1}));
  }
  lock.lock();
  HF_TRY(const Key256 key, create_root(spare));
  std::vector<Replacement> moved;
  moved.push_back({kTrunk, Node{trunk->version, trunk->keys.with_new_keys({}), spare}, &key});
  HF_CHECK(write(std::move(moved)));
  lock.unlock();
  HF_CHECK(store_.shred(storage::Shelf::keys, {&kTreeRootLockers[trunk->root], 1}));
  is_spare_root_shredded_ = true;
  return {};
}

}  // namespace holdfast::vault
