// Destroys secrets in the key tree by replacing the keys on the paths from their leaves to the root.
#include <algorithm>

#include "base/priority.h"
#include "vault/keys/cipher.h"
#include "vault/keys/key_tree.h"

namespace holdfast::vault {
namespace {

/// An interrupted erasure repeats at most the work on so many leaves.
constexpr std::size_t kLeavesPerStep = 1024;
/// Creates a leaf that has no entries, so that its version changes.
constexpr std::string_view kPlaceholderItem = "-";

}  // namespace

Result<void> KeyTree::shred(std::span<const LockerId> ids) {
  Doomed all;
  for (const LockerId& id : ids) all[leaf_of(id)].emplace_back(id.view());
  const std::lock_guard lock(shred_mutex_);
  bool has_dropped_keys = false;
  while (!all.empty()) {
    Doomed step;
    while (!all.empty() && step.size() < kLeavesPerStep) step.insert(all.extract(all.begin()));
    HF_TRY(const bool dropped, shred_step(step));
    has_dropped_keys = has_dropped_keys || dropped;
  }
  return has_dropped_keys ? branches_.replace_root() : Result<void>();
}

Result<bool> KeyTree::shred_step(const Doomed& step) {
  std::vector<storage::LockerRead> reads;
  for (const auto& [leaf, keys] : step) reads.push_back({leaf, keys});
  const auto contents = store_.fetch(storage::Shelf::key_tree, reads);
  KeyBranches::Leaves rekeyed;
  std::vector<LockerId> unfinished;
  std::vector<storage::LockerChange> fences;
  for (std::size_t n = 0; n < reads.size(); ++n) {
    const LockerId& leaf = reads[n].locker;
    HF_CHECK(contents[n]);
    HF_TRY(const auto branch, branches_.branch(leaf.bytes[0]));
    if (!branch && contents[n]->version != 0) return key_tree_damaged(leaf);
    if (!branch) continue;
    // An entry is only ever deleted while its leaf has several keys, so a single key has never encrypted it.
    const bool is_finished = contents[n]->items.empty() && branch->keys.keys(leaf.bytes[1]).size() == 1;
    if (is_finished) {
      // A write of the entry may have timed out and still be in flight. A new version rejects it.
      fences.push_back({storage::Shelf::key_tree, leaf, contents[n]->version, {}, step.at(leaf)});
    } else {
      unfinished.push_back(leaf);
    }
    // The branch of a finished leaf gets a new key too, because the trunk may still have its old one.
    rekeyed[leaf.bytes[0]].set(leaf.bytes[1], !is_finished);
  }
  if (rekeyed.empty()) return false;
  HF_TRY(const auto overtaken, apply_to_leaves(std::move(fences)));
  for (const LockerId& leaf : overtaken) {
    unfinished.push_back(leaf);
    rekeyed[leaf.bytes[0]].set(leaf.bytes[1]);
  }
  if (!unfinished.empty()) HF_CHECK(branches_.add_leaf_keys(rekeyed));
  for (std::size_t at = 0; at < unfinished.size(); at += kLeavesPerRead) {
    const auto some = std::span(unfinished).subspan(at, std::min(kLeavesPerRead, unfinished.size() - at));
    HF_CHECK(rewrite_leaves({some.begin(), some.end()}, step));
  }
  HF_CHECK(branches_.drop_old_leaf_keys(rekeyed));
  return true;
}

Result<std::vector<LockerId>> KeyTree::apply_to_leaves(std::vector<storage::LockerChange> changes) {
  std::vector<LockerId> overtaken;
  if (changes.empty()) return overtaken;
  for (storage::LockerChange& change : changes) {
    if (change.expected == 0) change.puts.push_back({Bytes(kPlaceholderItem), {}});
  }
  const auto applied = store_.apply(changes);
  for (std::size_t n = 0; n < applied.size(); ++n) {
    if (applied[n]) continue;
    if (applied[n].error().code != Code::conflict) return std::unexpected<Error>(applied[n].error());
    overtaken.push_back(changes[n].locker);
  }
  return overtaken;
}

Result<void> KeyTree::rewrite_leaves(std::vector<LockerId> leaves, const Doomed& doomed) {
  for (int tries = 0; !leaves.empty() && tries < kLeafTriesMax; ++tries) {
    std::vector<storage::LockerRead> reads;
    reads.reserve(leaves.size());
    for (const LockerId& leaf : leaves) reads.push_back({leaf, std::nullopt});
    const auto contents = store_.fetch(storage::Shelf::key_tree, reads);
    std::vector<storage::LockerChange> changes;
    for (std::size_t n = 0; n < leaves.size(); ++n) {
      HF_CHECK(contents[n]);
      HF_TRY(storage::LockerChange change, draft_rewrite(leaves[n], *contents[n], doomed.at(leaves[n])));
      changes.push_back(std::move(change));
    }
    HF_TRY(leaves, apply_to_leaves(std::move(changes)));
  }
  if (leaves.empty()) return {};
  return leaf_contended(leaves.front());
}

Result<storage::LockerChange> KeyTree::draft_rewrite(const LockerId& leaf, const storage::LockerContent& content,
                                                     const std::vector<Bytes>& doomed) {
  HF_TRY(const auto branch, branches_.branch(leaf.bytes[0]));
  if (!branch) return key_tree_damaged(leaf);
  const auto keys = branch->keys.keys(leaf.bytes[1]);
  storage::LockerChange change{storage::Shelf::key_tree, leaf, content.version, {}, doomed};
  Bytes plain;
  for (const storage::Item& item : content.items) {
    yield_now_and_then();
    if (std::ranges::find(doomed, item.key) != doomed.end()) continue;
    const Bytes context = key_entry_context(item.key);
    // An entry that no old key opens is under the new one already, or is damaged. Damage must not block an erasure.
    if (!unseal_with_any(keys.subspan(1), context, item.value, plain)) continue;
    change.puts.push_back({item.key, {}});
    seal(keys.front(), context, plain, change.puts.back().value);
  }
  return change;
}

}  // namespace holdfast::vault
