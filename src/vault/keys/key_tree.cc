#include "vault/keys/key_tree.h"

#include <algorithm>

#include "vault/keys/cipher.h"

namespace holdfast::vault {

LockerId leaf_of(const LockerId& id) {
  LockerId out{};
  std::copy_n(id.bytes.begin(), 2, out.bytes.begin());
  return out;
}

Bytes key_entry_context(ByteView id) { return "key tree entry " + Bytes(id); }

std::unexpected<Error> leaf_contended(const LockerId& leaf) {
  return fail(Code::unavailable, "vault.key_tree.contended", "locker " + to_hex(leaf.view()),
              "other requests kept changing this part of the key tree; try again", 1);
}

Result<std::optional<Bytes>> KeyTree::find(const LockerId& id) {
  HF_TRY(std::optional<Bytes> sealed, store_.get(storage::Shelf::key_tree, leaf_of(id), id.view()));
  if (!sealed) return sealed;
  return open(id, std::move(*sealed));
}

std::vector<Result<std::optional<Bytes>>> KeyTree::find_all(std::span<const LockerId> ids) {
  std::vector<storage::LockerRead> reads;
  reads.reserve(ids.size());
  for (const LockerId& id : ids)
    reads.push_back({.locker = leaf_of(id), .keys = std::vector{Bytes(id.view())}, .needs_version = false});
  auto contents = store_.fetch(storage::Shelf::key_tree, reads);
  std::vector<Result<std::optional<Bytes>>> out(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (!contents[i]) {
      out[i] = std::unexpected<Error>(contents[i].error());
    } else if (!contents[i]->items.empty()) {
      out[i] = open(ids[i], std::move(contents[i]->items.front().value));
    }
  }
  return out;
}

Result<std::optional<Bytes>> KeyTree::open(const LockerId& id, Bytes sealed) {
  const Bytes context = key_entry_context(id.view());
  for (;;) {
    // The entry and the cached branch may be from different sides of a key replacement.
    for (const bool reloads : {false, true}) {
      HF_TRY(const auto branch, reloads ? branches_.reload_branch(id.bytes[0]) : branches_.branch(id.bytes[0]));
      Bytes plain;
      if (branch && unseal_with_any(branch->keys.keys(id.bytes[1]), context, sealed, plain)) return plain;
    }
    HF_TRY(std::optional<Bytes> now, store_.get(storage::Shelf::key_tree, leaf_of(id), id.view()));
    if (!now) return now;
    if (*now == sealed) return key_tree_damaged(id);
    sealed = std::move(*now);
  }
}

std::vector<Result<void>> KeyTree::update(std::span<const LockerId> ids, const Update& update) {
  std::vector<Result<void>> out(ids.size());
  Positions leaves;
  for (std::size_t i = 0; i < ids.size(); ++i) leaves[leaf_of(ids[i])].push_back(i);
  for (int tries = 0; !leaves.empty() && tries < kLeafTriesMax; ++tries) leaves = try_update(leaves, ids, update, out);
  for (const auto& [leaf, positions] : leaves) {
    for (const std::size_t i : positions) out[i] = leaf_contended(leaf);
  }
  return out;
}

KeyTree::Positions KeyTree::try_update(const Positions& leaves, std::span<const LockerId> ids, const Update& update,
                                       std::vector<Result<void>>& out) {
  std::vector<storage::LockerRead> reads;
  reads.reserve(leaves.size());
  for (const auto& [leaf, positions] : leaves) {
    std::vector<Bytes> keys;
    for (const std::size_t i : positions) keys.emplace_back(ids[i].view());
    reads.push_back({leaf, std::move(keys)});
  }
  const auto fail_leaf = [&](const LockerId& leaf, const Error& error) {
    for (const std::size_t i : leaves.at(leaf)) out[i] = std::unexpected<Error>(error);
  };
  const auto contents = store_.fetch(storage::Shelf::key_tree, reads);
  std::vector<storage::LockerChange> changes;
  for (std::size_t n = 0; n < reads.size(); ++n) {
    const LockerId& leaf = reads[n].locker;
    if (!contents[n]) {
      fail_leaf(leaf, contents[n].error());
      continue;
    }
    auto change = draft_update(leaf, *contents[n], leaves.at(leaf), ids, update, out);
    if (!change.puts.empty()) changes.push_back(std::move(change));
  }
  if (changes.empty()) return {};
  // The keys are chosen after the versions were read. A key that is replaced later therefore fails the write.
  if (const auto sealed = seal_puts(changes); !sealed) {
    for (const storage::LockerChange& change : changes) fail_leaf(change.locker, sealed.error());
    return {};
  }
  const auto applied = store_.apply(changes);
  Positions overtaken;
  for (std::size_t n = 0; n < applied.size(); ++n) {
    if (applied[n]) continue;
    if (applied[n].error().code == Code::conflict) {
      overtaken.insert(*leaves.find(changes[n].locker));
    } else {
      fail_leaf(changes[n].locker, applied[n].error());
    }
  }
  return overtaken;
}

storage::LockerChange KeyTree::draft_update(const LockerId& leaf, const storage::LockerContent& content,
                                            std::span<const std::size_t> positions, std::span<const LockerId> ids,
                                            const Update& update, std::vector<Result<void>>& out) {
  storage::LockerChange change{storage::Shelf::key_tree, leaf, content.version, {}, {}};
  const auto draft = [&](std::size_t i) -> Result<void> {
    const auto item = std::ranges::lower_bound(content.items, ids[i].view(), std::less<>(), &storage::Item::key);
    std::optional<Bytes> stored;
    if (item != content.items.end() && item->key == ids[i].view()) {
      HF_TRY(stored, open(ids[i], item->value));
    }
    HF_TRY(std::optional<Bytes> next, update(i, stored));
    if (next) change.puts.push_back({Bytes(ids[i].view()), std::move(*next)});
    return {};
  };
  for (const std::size_t i : positions) out[i] = draft(i);
  return change;
}

Result<void> KeyTree::seal_puts(std::vector<storage::LockerChange>& changes) {
  KeyNode::Slots indices;
  for (const storage::LockerChange& change : changes) indices.set(change.locker.bytes[0]);
  HF_CHECK(branches_.create_branches(indices));
  for (storage::LockerChange& change : changes) {
    HF_TRY(const auto branch, branches_.branch(change.locker.bytes[0]));
    if (!branch) return key_tree_damaged(change.locker);
    const Key256& key = branch->keys.keys(change.locker.bytes[1]).front();
    for (storage::Item& item : change.puts) {
      Bytes sealed;
      seal(key, key_entry_context(item.key), item.value, sealed);
      item.value = std::move(sealed);
    }
  }
  return {};
}

Result<void> KeyTree::visit(const Visit& visit) {
  for (std::optional<LockerId> after;;) {
    HF_TRY(const auto lockers, store_.list(storage::Shelf::key_tree, after, kLeavesPerRead));
    if (lockers.empty()) return {};
    after = lockers.back();
    std::vector<storage::LockerRead> reads;
    for (const LockerId& locker : lockers) {
      if (locker == leaf_of(locker)) reads.push_back({locker, std::nullopt});
    }
    std::vector<LockerId> ids;
    std::vector<Result<Bytes>> secrets;
    for (auto& fetched : store_.fetch(storage::Shelf::key_tree, reads)) {
      HF_TRY(storage::LockerContent content, std::move(fetched));
      for (storage::Item& item : content.items) {
        const auto id = LockerId::from(item.key);
        if (!id) continue;
        auto secret = open(*id, std::move(item.value));
        if (secret && !*secret) continue;
        ids.push_back(*id);
        secrets.push_back(secret ? Result<Bytes>(std::move(*secret).value_or("")) : std::unexpected(secret.error()));
      }
    }
    HF_TRY(const bool goes_on, visit(ids, secrets));
    if (!goes_on) return {};
  }
}

}  // namespace holdfast::vault
