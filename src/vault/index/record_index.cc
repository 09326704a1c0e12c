// Keeps the entries of the record index (record_entries.h) in step with the records.
//
// The store has no atomicity across lockers. A commit therefore writes new entries first, then the records, and deletes
// old entries last, so a crash can leave an extra entry but never a missing one. Queries check each entry against its
// record. Counts do not, so the first write also names the owners, and their entries are settled before the next count.
#include <algorithm>

#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kUnsettledItem = "w";
/// How far deposit times may run ahead of the clock to keep their order.
constexpr UnixMillis kStampLeadMax = 250;

Result<void> write_if_full(storage::Store& store, storage::LockerChange& change) {
  if (change.puts.size() + change.deletes.size() < record_entries::kItemsPerWrite) return {};
  return index_items::write_entries(store, std::exchange(change, index_items::index_change()));
}

bool is_unique_entry(const RecordIndex& index, const IndexEntry& entry) {
  return index.unique && entry.key.starts_with("q" + index.id);
}

bool has_value(const std::vector<IndexEntry>& entries, ByteView prefix) {
  return std::ranges::any_of(entries, [&](const IndexEntry& entry) { return entry.key.starts_with(prefix); });
}

/// Each of the commits that run at one time has an item of its own.
storage::Item unsettled_item(const Key256& key, const std::set<LockerId>& lockers, unsigned slot = 0) {
  Bytes item_key(kUnsettledItem), list;
  if (slot > 0) put_u32(item_key, slot);
  for (const LockerId& locker : lockers) list.append(locker.view());
  return {item_key, record_entries::sealed_item(key, item_key, list)};
}

}  // namespace

Result<void> Vault::Impl::visit_index_items(ByteView prefix,
                                            const std::function<Result<bool>(const storage::Item&)>& visit) const {
  for (storage::LockerRead read{kIndexLocker, std::nullopt, Bytes(prefix), 1024};;) {
    HF_TRY(const storage::LockerContent page, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
    for (const storage::Item& item : page.items) {
      HF_TRY(const bool more, visit(item));
      if (!more) return {};
    }
    if (page.items.size() < read.limit) return {};
    read.after = page.items.back().key;
  }
}

Result<void> Vault::Impl::visit_entries(ByteView prefix, const EntryVisitor& visit) const {
  return visit_index_items(prefix, [&](const storage::Item& item) -> Result<bool> {
    HF_TRY(const auto entry, record_entries::EntryPayload::open(index_key, item));
    return visit(item, entry);
  });
}

Result<bool> Vault::Impl::has_index_item(ByteView prefix) const {
  const storage::LockerRead read{kIndexLocker, std::nullopt, Bytes(prefix), 1};
  HF_TRY(const storage::LockerContent content, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  return !content.items.empty();
}

// ---- Drafts

UnixMillis Vault::Impl::stamp(const Draft& draft, CollectionId collection) const {
  const UnixMillis now = clock.now();
  const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(collection) : nullptr;
  if (!declared ||
      std::ranges::all_of(declared->indexes, [](const RecordIndex& index) { return index.sort != nullptr; }))
    return now;
  for (UnixMillis last = entry_state.last_stamp;;) {
    const UnixMillis next = std::clamp(last + 1, now, now + kStampLeadMax);
    if (entry_state.last_stamp.compare_exchange_weak(last, next)) return next;
  }
}

Result<Vault::Impl::Owner> Vault::Impl::owner_of(const Subject& subject, const Draft* draft) const {
  Owner out{subject.locker(), subject.pseudonym(), subject.locker()};
  if (!subject.is_hold()) return out;
  HF_TRY(const auto held, stored_hold(subject, draft));
  if (!held) return unknown_subject();
  out.indexed_as = held->subject_locker;
  out.not_after = held->hold.until;
  return out;
}

Result<void> Vault::Impl::note_entries(Draft& draft, const RecordName& name, const OpenedRecord& after,
                                       const OpenedRecord* before, bool is_new) const {
  const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(name.collection) : nullptr;
  HF_TRY(const Owner owner, owner_of(draft.subject(), &draft));
  std::vector<IndexEntry> entries = record_entries::entries_of(index_key, declared, owner, name, after), earlier;
  if (before) earlier = record_entries::entries_of(index_key, declared, owner, name, *before);
  const Bytes prefix = record_entries::owned_prefix(index_key, owner.locker, name);
  const auto noted = draft.indexed_.find(prefix);
  const bool is_held = before && !before->can_have_children();
  if (!is_held && noted == draft.indexed_.end() && (is_new ? entries.empty() : entries == earlier)) return {};

  std::vector<std::pair<Bytes, const RecordIndex*>> claims;
  for (std::size_t i = 0; declared && !draft.subject().is_hold() && i < declared->indexes.size(); ++i) {
    const RecordIndex& index = declared->indexes[i];
    for (const IndexEntry& entry : entries) {
      if (!is_unique_entry(index, entry)) continue;
      Bytes value = entry.key.substr(0, record_entries::kValuePrefixBytes);
      // A record keeps a value that it has, even if it shared that value before the index was unique.
      if (has_value(earlier, value) && !draft.claims_.contains(value)) continue;
      HF_TRY(const bool is_taken, is_value_taken(draft, index, value, prefix));
      if (is_taken) {
        return fail(Code::conflict, "vault.find.taken", index.name,
                    "another record has this value, and the agreement makes it unique; nothing was changed");
      }
      claims.emplace_back(std::move(value), &index);
    }
  }
  for (auto& [value, index] : claims) draft.claims_[std::move(value)] = {index, prefix};
  const bool has_none_stored = noted == draft.indexed_.end() ? is_new : noted->second.is_new;
  draft.indexed_[prefix] = {name.collection,    Bytes(name.key),
                            name.deposited,     has_none_stored,
                            std::move(entries), is_held && declared && draft.schema_->has_children(name.collection)};
  if (const std::optional<ParentLink>& parent = after.parent;
      parent && (parent->held_until != 0 || parent->deposited == 0))
    draft.held_orphans_[record_entries::child_pointer(index_key, *parent, owner.locker, name)] = parent->held_until;
  return {};
}

void Vault::Impl::note_removal(Draft& draft, const RecordName& name) const {
  const Bytes prefix = record_entries::owned_prefix(index_key, draft.subject().locker(), name);
  IndexedRecord& record =
      draft.indexed_.try_emplace(prefix, IndexedRecord{name.collection, Bytes(name.key), name.deposited, false, {}})
          .first->second;
  record.entries.clear();
  record.ends_children = draft.schema_ && draft.schema_->has_children(name.collection);
  for (UnixMillis last = entry_state.last_removed_parent; record.ends_children && last < name.deposited;) {
    if (entry_state.last_removed_parent.compare_exchange_weak(last, name.deposited)) break;
  }
}

Result<bool> Vault::Impl::may_have_entries(const Draft& draft, CollectionId collection) const {
  if (draft.schema_ && draft.schema_->find(collection)) return true;
  return entry_state.has_entries
             ? has_index_item(record_entries::owned_prefix(index_key, draft.subject().locker(), collection))
             : false;
}

Result<bool> Vault::Impl::is_value_taken(const Draft& draft, const RecordIndex& index, ByteView prefix,
                                         ByteView record) const {
  if (const auto claim = draft.claims_.find(Bytes(prefix));
      claim != draft.claims_.end() && claim->second.record != record) {
    // A record without a key is its subject's only one, so that claim is an earlier state of this record.
    const IndexedRecord& claimant = draft.indexed_.at(claim->second.record);
    if (!claimant.key.empty() && has_value(claimant.entries, prefix)) return true;
  }
  bool is_taken = false;
  HF_CHECK(
      visit_entries(prefix, [&](const storage::Item& item, const record_entries::EntryPayload& entry) -> Result<bool> {
        if (is_hold_locker(entry.locker)) return true;
        if (entry.locker == draft.subject().locker()) {
          const Bytes other = record_entries::owned_prefix(index_key, entry.locker, entry.name());
          const auto changed = draft.indexed_.find(other);
          if (other == record || (changed != draft.indexed_.end() && !has_value(changed->second.entries, prefix)))
            return true;
        }
        HF_TRY(const auto found, check_entry(draft, index, item, entry));
        is_taken = found.has_value();
        return !is_taken;
      }));
  return is_taken;
}

// ---- Commits

// A value that a record keeps is locked too. Its entry may be replaced, and a concurrent check could miss both.
NamedLocks::Names Vault::Impl::entry_lock_names(std::span<const Draft> drafts, std::span<const std::size_t> which) {
  const std::hash<ByteView> hash;
  NamedLocks::Names out;
  for (const std::size_t i : which) {
    out.push_back(hash(drafts[i].subject().locker().view()));
    for (const auto& [prefix, record] : drafts[i].indexed_) {
      const CollectionSchema* const declared = drafts[i].schema_ ? drafts[i].schema_->find(record.collection) : nullptr;
      if (!declared) continue;
      for (const RecordIndex& index : declared->indexes) {
        for (const IndexEntry& entry : record.entries) {
          if (is_unique_entry(index, entry))
            out.push_back(hash(ByteView(entry.key).substr(0, record_entries::kValuePrefixBytes)));
        }
      }
    }
  }
  return out;
}

void Vault::Impl::note_unsettled(std::span<const Draft> drafts, std::span<const std::size_t> which) {
  const std::lock_guard lock(entry_state.mutex);
  for (const std::size_t i : which) entry_state.unsettled.insert(drafts[i].subject().locker());
  entry_state.has_unsettled = true;
}

void Vault::Impl::write_new_entries(std::span<const Draft> drafts, std::span<const std::size_t> which, unsigned slot,
                                    std::vector<Result<void>>& out) {
  std::set<Bytes> claimed;
  std::set<LockerId> owners;
  // A stale draft is drafted again, and then finds the value taken.
  const auto check = [&](const Draft& draft) -> Result<void> {
    if (!owners.insert(draft.subject().locker()).second) return stale_draft();
    for (const auto& [value, claim] : draft.claims_) {
      if (!has_value(draft.indexed_.at(claim.record).entries, value)) continue;
      HF_TRY(const bool is_taken, is_value_taken(draft, *claim.index, value, claim.record));
      if (is_taken || !claimed.insert(value).second) return stale_draft();
    }
    return {};
  };
  for (const std::size_t i : which) out[i] = check(drafts[i]);
  {
    const std::lock_guard lock(entry_state.mutex);
    owners.insert(entry_state.unsettled.begin(), entry_state.unsettled.end());
  }
  entry_state.has_entries = true;
  const Schema* orphaning = nullptr;
  const auto write = [&]() -> Result<void> {
    storage::LockerChange change = index_items::index_change();
    change.puts.push_back(unsettled_item(index_key, owners, slot));
    for (const std::size_t i : which) {
      if (!out[i]) continue;
      if (add_orphan_tasks(drafts[i], change)) orphaning = drafts[i].schema_.get();
      for (const auto& [prefix, record] : drafts[i].indexed_) {
        for (const IndexEntry& entry : record.entries) record_entries::put_entry(index_key, prefix, entry, change);
        HF_CHECK(write_if_full(store, change));
      }
    }
    return index_items::write_entries(store, std::move(change));
  };
  const Result<void> written = write();
  if (orphaning && orphaning->on_orphans) orphaning->on_orphans();  // The scan waits for this commit.
  if (written) return;
  for (const std::size_t i : which) out[i] = written;
  note_unsettled(drafts, which);
}

Result<void> Vault::Impl::undo_entries(const Draft& draft, storage::LockerChange& change) const {
  const auto owner = owner_of(draft.subject());
  if (!owner && !is_unknown(owner.error())) return std::unexpected<Error>(owner.error());
  for (const auto& [prefix, record] : draft.indexed_) {
    const RecordName name{record.collection, record.key, record.deposited};
    HF_TRY(const auto stored, open_named(draft.subject(), {}, name));
    const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(name.collection) : nullptr;
    WantedEntries wanted;
    if (stored && owner)
      add_wanted(prefix, record_entries::entries_of(index_key, declared, *owner, name, *stored), wanted);
    HF_CHECK(sync_entries(prefix, std::move(wanted), change));
  }
  return {};
}

void Vault::Impl::delete_old_entries(std::span<const Draft> drafts, std::span<const std::size_t> which,
                                     std::span<const Result<void>> out) {
  const auto tidy = [&]() -> Result<void> {
    storage::LockerChange change = index_items::index_change();
    for (const std::size_t i : which) {
      // After any other error, it is not known whether the records were written.
      if (!out[i] && !is_overtaken(out[i].error())) return out[i];
      if (!out[i]) HF_CHECK(undo_entries(drafts[i], change));
      for (const auto& [prefix, record] : drafts[i].indexed_) {
        if (!out[i] || record.is_new) continue;
        WantedEntries wanted;
        add_wanted(prefix, record.entries, wanted);
        HF_CHECK(sync_entries(prefix, std::move(wanted), change));
      }
    }
    return index_items::write_entries(store, std::move(change));
  };
  if (!tidy()) note_unsettled(drafts, which);
}

// ---- Repairs

void Vault::Impl::add_wanted(const Bytes& prefix, std::vector<IndexEntry> entries, WantedEntries& wanted) const {
  for (IndexEntry& entry : entries) {
    Bytes item_key = record_entries::owned_item(index_key, prefix, entry).key;
    wanted.emplace(std::move(item_key), std::pair(prefix, std::move(entry)));
  }
}

Result<void> Vault::Impl::sync_entries(ByteView prefix, WantedEntries wanted, storage::LockerChange& change) const {
  HF_CHECK(visit_index_items(prefix, [&](const storage::Item& item) -> Result<bool> {
    const auto found = wanted.find(item.key);
    if (found == wanted.end()) {
      HF_CHECK(record_entries::delete_entry(index_key, item, change));
      HF_CHECK(write_if_full(store, change));
      return true;
    }
    const auto stored = index_items::opened(index_key, item.key, item.value);
    const auto& [record, entry] = found->second;
    if (stored && *stored == record_entries::owned_item(index_key, record, entry).payload) wanted.erase(found);
    return true;
  }));
  for (const auto& [item_key, missing] : wanted) {
    record_entries::put_entry(index_key, missing.first, missing.second, change);
    HF_CHECK(write_if_full(store, change));
  }
  return {};
}

Result<void> Vault::Impl::sync_owner(const LockerId& locker, storage::LockerChange& change) const {
  if (is_erasing(locker)) return {};  // The erasure deletes all of them.
  const auto now = schema_state.current.load();
  WantedEntries wanted;
  const auto subject = open(locker);
  const Result<Owner> owner = subject ? owner_of(*subject) : Result<Owner>(std::unexpected<Error>(subject.error()));
  if (!owner && !is_unknown(owner.error())) return std::unexpected<Error>(owner.error());
  const auto add = [&](const RecordName& name, std::uint64_t, const Record& stored) -> Result<bool> {
    const CollectionSchema* const declared = now ? now->find(name.collection) : nullptr;
    if (!declared && !has_envelope(stored) && !record_entries::holds_files(stored)) return true;
    HF_TRY(const OpenedRecord opened, open_stored(name.collection, stored));
    add_wanted(record_entries::owned_prefix(index_key, locker, name),
               record_entries::entries_of(index_key, declared, *owner, name, opened), wanted);
    return true;
  };
  if (owner) HF_CHECK(visit_stored(*subject, add));
  return sync_entries(record_entries::owned_prefix(index_key, locker), std::move(wanted), change);
}

Result<void> Vault::Impl::load_unsettled() {
  HF_TRY(entry_state.has_entries, has_index_item("p"));
  return visit_index_items(kUnsettledItem, [this](const storage::Item& item) -> Result<bool> {
    HF_TRY(const Bytes list, index_items::opened(index_key, item.key, item.value));
    for (ByteReader in(list); in.left() >= LockerId::kSize;)
      entry_state.unsettled.insert(LockerId::from(in.take(LockerId::kSize)).value_or(LockerId()));
    entry_state.has_unsettled = !entry_state.unsettled.empty();
    return true;
  });
}

Result<void> Vault::Impl::delete_unsettled_items(storage::LockerChange& change) const {
  return visit_index_items(kUnsettledItem, [&change](const storage::Item& item) -> Result<bool> {
    change.deletes.push_back(item.key);
    return true;
  });
}

Result<void> Vault::Impl::settle() {
  if (!entry_state.has_unsettled) return {};
  const Gate::Pass pass(gate);
  const NamedLocks::Guard lock(entry_state.locks);
  storage::LockerChange change = index_items::index_change();
  for (const LockerId& locker : entry_state.unsettled) HF_CHECK(sync_owner(locker, change));
  HF_CHECK(delete_unsettled_items(change));
  HF_CHECK(index_items::write_entries(store, std::move(change)));
  entry_state.unsettled.clear();
  entry_state.has_unsettled = false;
  return {};
}

Result<void> Vault::Impl::delete_owned_entries(std::span<const LockerId> lockers) {
  if (!entry_state.has_entries) return {};
  const NamedLocks::Guard lock(entry_state.locks);
  storage::LockerChange change = index_items::index_change();
  for (const LockerId& locker : lockers) {
    HF_CHECK(sync_entries(record_entries::owned_prefix(index_key, locker), {}, change));
    entry_state.unsettled.erase(locker);
  }
  HF_CHECK(delete_unsettled_items(change));  // They may name an erased subject.
  change.puts.push_back(unsettled_item(index_key, entry_state.unsettled));
  return index_items::write_entries(store, std::move(change));
}

}  // namespace holdfast::vault
