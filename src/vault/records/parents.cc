// Links child records to their parents, and hides those whose parent is gone. Each read of a child looks for its
// parent, so one write removes a whole tree, and a crash cannot show an orphan. lifecycle/orphans.cc deletes them.
#include <algorithm>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// The agreement allows three levels. Links from before a new version can be longer, or form a cycle.
constexpr int kLinksFollowedMax = 8;
constexpr std::size_t kParentsCachedMax = 4096;

const ParentRule* parent_rule(const Schema* schema, CollectionId collection) {
  const CollectionSchema* const declared = schema ? schema->find(collection) : nullptr;
  return declared ? declared->parent.get() : nullptr;
}

std::unexpected<Error> unknown_parent(const ParentRule& rule, bool is_named) {
  return fail(Code::conflict, "vault.parent.unknown", rule.field_name,
              "the parent is missing, so nothing was changed: " +
                  (is_named ? "'" + rule.collection_name + "' has no record with this key" +
                                  (rule.key_index.empty() ? " for this subject" : "") + "; create that first"
                            : "this field must have the key of a record in '" + rule.collection_name + "'"));
}

}  // namespace

bool Schema::has_children(CollectionId collection) const {
  return std::ranges::any_of(
      collections, [&](const CollectionSchema& each) { return each.parent && each.parent->collection == collection; });
}

Result<bool> Vault::Impl::parent_exists(const ParentLink& link, const ParentLookup& lookup) const {
  if (lookup.depth == kLinksFollowedMax) return true;
  Bytes name;
  if (lookup.cache) {
    put_parent(name, link);
    if (const auto known = lookup.cache->find(name); known != lookup.cache->end()) return known->second;
    if (lookup.cache->size() >= kParentsCachedMax) lookup.cache->clear();
  }
  const auto now = schema_state.current.load();
  const CollectionSchema* const declared = now ? now->find(link.collection) : nullptr;
  if (declared && link.deposited <= expired_until(declared->retention.keep)) return false;
  HF_TRY(const auto owner, open_owner(link.locker, link.pseudonym));
  if (!owner) return false;
  const auto parent =
      open_named(*owner, {lookup.draft, lookup.cache, lookup.depth + 1}, {link.collection, link.key, link.deposited});
  if (!parent && !is_erased_since(parent.error())) return std::unexpected<Error>(parent.error());
  const auto is_shown = [](const std::optional<OpenedRecord>& opened) { return opened && opened->can_have_children(); };
  const bool exists = parent && is_shown(*parent);
  if (lookup.cache) lookup.cache->emplace(std::move(name), exists);
  return exists;
}

Result<bool> Vault::Impl::follow_parent(CollectionId collection, ParentLink& link,
                                        std::span<const Referenced> referenced, const ParentLookup& lookup) const {
  if (link.held_until == 0) {
    HF_TRY(const bool exists, parent_exists(link, lookup));
    if (exists) return true;
    const auto now = schema_state.current.load();
    const CollectionSchema* const declared = now ? now->find(collection) : nullptr;
    if (declared && declared->hold.count() > 0) link.held_until = clock.now() + declared->hold.count();
  }
  for (const Referenced& person : referenced) link.held_until = std::max(link.held_until, person.held_until);
  return link.held_until > clock.now();
}

Result<std::optional<ParentLink>> Vault::Impl::find_parent(const Draft& draft, const ParentRule& rule,
                                                           const Bytes& key) const {
  std::optional<ParentLink> out;
  if (!check_row_key(key)) return out;
  const CollectionSchema& parents = *draft.schema_->find(rule.collection);
  const Subject& subject = draft.subject();
  const auto take_if_exists = [&](ParentLink link) -> Result<bool> {
    HF_TRY(const bool exists, parent_exists(link, {&draft}));
    if (exists) out = std::move(link);
    return !exists;
  };
  // The index does not have what this draft has written.
  HF_TRY(const auto own,
         locate_row(subject, &draft, rule.collection, key, {expired_until(parents.retention.keep) + 1}));
  if (own) HF_CHECK(take_if_exists({subject.locker(), subject.pseudonym(), rule.collection, key, own->deposited}));
  if (out || rule.key_index.empty()) return out;
  const RecordIndex& index = *std::ranges::find(parents.indexes, rule.key_index, &RecordIndex::name);
  const Result<void> complete = require_complete(index.id, index.name);
  HF_CHECK(
      visit_entries(record_entries::ValueRange(index_key, index, {&key, 1}).prefix(),
                    [&](const storage::Item&, const record_entries::EntryPayload& entry) -> Result<bool> {
                      if (is_hold_locker(entry.locker)) return true;
                      return take_if_exists({entry.locker, entry.pseudonym, rule.collection, key, entry.deposited});
                    }));
  if (!out) HF_CHECK(complete);
  return out;
}

Result<std::optional<ParentLink>> Vault::Impl::link_parent(Draft& draft, const RecordName& name, const Record& record,
                                                           const OpenedRecord* before) const {
  const ParentRule* const rule = parent_rule(draft.schema_.get(), name.collection);
  std::optional<ParentLink> earlier = before ? before->parent : std::nullopt;
  const bool is_held = earlier && earlier->held_until != 0;
  if (!rule || draft.subject().is_hold() || name.key.empty()) return is_held ? earlier : std::nullopt;
  const Bytes key = rule->key_of(name.key, record);
  const bool is_unchanged = before && rule->key_of(name.key, before->record) == key;
  if (is_held && !is_unchanged) {
    return fail(
        Code::refused, "vault.hold.parent", rule->field_name,
        "this record's parent is gone and a legal hold keeps it, so it cannot get another parent; use a new key");
  }
  const bool is_current = earlier && earlier->collection == rule->collection && earlier->key == key &&
                          (!rule->key_index.empty() || earlier->locker == draft.subject().locker());
  // A record from before the agreement declared the parent may name none.
  if (is_held || is_current || (is_unchanged && !earlier && require_complete(rule->id, rule->name))) return earlier;
  HF_TRY(std::optional<ParentLink> found, find_parent(draft, *rule, key));
  if (!found && !is_unchanged) return unknown_parent(*rule, !key.empty());
  // No parent has the deposit time 0, so a stored record whose parent is missing becomes an orphan like any other.
  if (!found && !key.empty())
    found = ParentLink{draft.subject().locker(), draft.subject().pseudonym(), rule->collection, key, 0};
  if (found && found->locker != draft.subject().locker()) draft.parents_.push_back(*found);
  return found;
}

bool Vault::Impl::are_parents_alive(const Draft& draft) const {
  if (draft.orphan_scans_ == entry_state.orphan_scans) return true;
  ParentCache cache;
  return std::ranges::all_of(draft.parents_, [&](const ParentLink& link) {
    return parent_exists(link, {nullptr, &cache}).value_or(false);
  });
}

Result<void> Vault::Impl::require_linked_children(const Draft& draft, const RecordName& name) const {
  if (const std::lock_guard lock(schema_state.mutex);
      !schema_state.indexes || schema_state.indexes->links == IndexState::Links::current) {
    return {};
  }
  HF_TRY(const bool has_links,
         has_index_item(record_entries::children_prefix(index_key, draft.subject().locker(), name)));
  if (!has_links && !(draft.schema_ && draft.schema_->has_children(name.collection))) return {};
  return fail(Code::unavailable, "vault.index.incomplete", "parent links",
              "a new agreement changed a 'parent' and the stored records are still being updated, so nothing was "
              "removed; try again later. 'holdfast status' shows the progress",
              5);
}

}  // namespace holdfast::vault
