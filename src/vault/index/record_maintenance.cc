// Builds and drops the indexes of the schema, and cleans up the references that an erasure leaves in others' records.
#include <algorithm>
#include <thread>

#include "base/priority.h"
#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kIndexStateItem = "x";
constexpr std::size_t kPassIdBytes = 8, kPointersPerCommit = 256;
constexpr int kCleanupPassesMax = 8;
constexpr unsigned kComplete = 1, kOfParent = 2;

bool is_same_schema(const Schema& a, const Schema& b) {
  const auto is_same_index = [](const RecordIndex& x, const RecordIndex& y) {
    return x.id == y.id && x.unique == y.unique;
  };
  return std::ranges::equal(a.collections, b.collections, [&](const CollectionSchema& x, const CollectionSchema& y) {
    return x.retention.collection == y.retention.collection && x.retention.keep == y.retention.keep &&
           x.hold == y.hold && (x.parent ? x.parent->id : Bytes()) == (y.parent ? y.parent->id : Bytes()) &&
           x.references == y.references && std::ranges::equal(x.indexes, y.indexes, is_same_index) && !x.check &&
           !y.check;
  });
}

/// The id of the pass, sized; then each declared id with its flags; then, unless they are current, the state of the
/// links.
storage::Item state_of_indexes(const IndexState& state) {
  Bytes out;
  put_sized(out, state.run);
  for (const Bytes& id : state.declared)
    out.append(id).push_back(
        static_cast<char>(state.complete.count(id) * kComplete | state.parents.count(id) * kOfParent));
  if (state.links != IndexState::Links::current) out.push_back(static_cast<char>(state.links));
  return {Bytes(kIndexStateItem), std::move(out)};
}

IndexState parse_state_of_indexes(ByteView item) {
  ByteReader in(item);
  IndexState out;
  if (!item.empty()) out.run = in.sized();
  while (in.ok() && in.left() > record_entries::kIndexIdBytes) {
    const Bytes id(in.take(record_entries::kIndexIdBytes));
    out.declared.insert(id);
    const unsigned flags = in.u8();
    if ((flags & kComplete) != 0) out.complete.insert(id);
    if ((flags & kOfParent) != 0) out.parents.insert(id);
  }
  if (in.left() == 1) out.links = static_cast<IndexState::Links>(in.u8());
  return out;
}

IndexState after_pass(IndexState state) {
  const bool links_next = state.links == IndexState::Links::due;
  for (const Bytes& id : state.declared) {
    if (!links_next || !state.parents.contains(id)) state.complete.insert(id);
  }
  state.run = links_next ? random_bytes(kPassIdBytes) : Bytes();
  state.links = links_next ? IndexState::Links::running : IndexState::Links::current;
  return state;
}

}  // namespace

Result<void> Queries::set_schema(Schema schema) {
  std::set<Bytes> declared, parents;
  for (CollectionSchema& collection : schema.collections) {
    for (RecordIndex& index : collection.indexes) {
      index.id =
          index_items::mac(impl_->index_key, 'I', {index.oldest_first ? "+" : "-", index.name, "\n", index.definition},
                           record_entries::kIndexIdBytes);
      declared.insert(index.id);
    }
    if (ParentRule* const rule = collection.parent.get()) {
      rule->id = index_items::mac(impl_->index_key, 'I', {"^", rule->name, "\n", rule->definition},
                                  record_entries::kIndexIdBytes);
      declared.insert(rule->id);
      parents.insert(rule->id);
    }
  }
  bool is_changed = false;
  {
    const std::lock_guard lock(impl_->schema_state.mutex);
    if (!impl_->schema_state.indexes) {
      HF_TRY(const auto item, impl_->store.get(storage::Shelf::records, kIndexLocker, kIndexStateItem));
      const NamedLocks::Guard entries(impl_->entry_state.locks);
      HF_CHECK(impl_->load_unsettled());
      impl_->schema_state.indexes = parse_state_of_indexes(item.value_or(Bytes()));
    }
    if (const auto state = impl_->schema_state.indexes.value_or(IndexState()); state.declared != declared) {
      // An index that is no longer kept up must be marked so on disk before anything is written without it.
      IndexState next{random_bytes(kPassIdBytes), declared, {}, parents};
      if (state.links != IndexState::Links::current || state.parents != parents) next.links = IndexState::Links::due;
      std::ranges::set_intersection(state.complete, declared, std::inserter(next.complete, next.complete.end()));
      storage::LockerChange change = index_items::index_change();
      change.puts.push_back(state_of_indexes(next));
      HF_CHECK(index_items::write_entries(impl_->store, std::move(change)));
      impl_->schema_state.indexes = std::move(next);
    }
    const auto before = impl_->schema_state.current.load();
    is_changed = before ? !is_same_schema(*before, schema) : !schema.collections.empty();
    if (is_changed) {
      if (!declared.empty()) impl_->entry_state.has_entries = true;
      impl_->schema_state.current =
          schema.collections.empty() ? nullptr : std::make_shared<const Schema>(std::move(schema));
      impl_->gate.drain();  // Earlier drafts are written by now, or will be stale.
    }
  }
  if (!is_changed) return {};
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(200);
  // maintain_records retries and reports a failure.
  static_cast<void>(impl_->build_indexes([until] { return std::chrono::steady_clock::now() > until; }));
  return {};
}

Result<void> Vault::Impl::sync_owners(std::span<const LockerId> lockers) {
  // Writers wait for the lock, so it is released often.
  constexpr std::chrono::milliseconds kLockedFor{10};
  while (!lockers.empty()) {
    {
      const Gate::Pass pass(gate);
      const NamedLocks::Guard lock(entry_state.locks);
      const auto until = std::chrono::steady_clock::now() + kLockedFor;
      storage::LockerChange change = index_items::index_change();
      for (; !lockers.empty() && std::chrono::steady_clock::now() < until; lockers = lockers.subspan(1)) {
        if (lockers.front() != kBatchLocker && lockers.front() != kIndexLocker)
          HF_CHECK(sync_owner(lockers.front(), change));
      }
      HF_CHECK(index_items::write_entries(store, std::move(change)));
    }
    std::this_thread::yield();
  }
  return {};
}

Result<void> Vault::Impl::build_indexes(const std::function<bool()>& stop) {
  bool relinks = false;
  const auto due_run = [&] {
    const std::lock_guard lock(schema_state.mutex);
    relinks = schema_state.indexes && schema_state.indexes->links == IndexState::Links::running;
    return schema_state.indexes ? schema_state.indexes->run : Bytes();
  };
  const auto visit = [&](std::span<const LockerId> lockers, storage::LockerChange& change) -> Result<void> {
    index_items::add_bounds(change);
    if (!relinks) return sync_owners(lockers);
    for (const LockerId& locker : lockers) HF_CHECK(relink_children(locker));
    return {};
  };
  // The thread that is at work checks again after it has let go, so it also serves a schema that changed meanwhile.
  for (Bytes run = due_run(); !run.empty() && !stop(); run = due_run()) {
    const Exclusive turn(schema_state.building);
    if (!turn.owns()) break;
    HF_TRY(const bool more, schema_state.migration.step_batch(run, visit));
    const std::lock_guard lock(schema_state.mutex);
    if (more || !schema_state.indexes || schema_state.indexes->run != run) continue;
    IndexState done = after_pass(*schema_state.indexes);
    storage::LockerChange change = index_items::index_change();
    schema_state.migration.finish(change);
    change.puts.push_back(state_of_indexes(done));
    HF_CHECK(index_items::write_entries(store, std::move(change)));
    schema_state.indexes = std::move(done);
  }
  return {};
}

Result<void> Vault::Impl::require_complete(const Bytes& id, std::string_view name) const {
  const std::lock_guard lock(schema_state.mutex);
  if (schema_state.indexes && schema_state.indexes->complete.contains(id)) return {};
  return fail(Code::unavailable, "vault.index.incomplete", std::string(name),
              "this index is still being built for the existing records; try again later. 'holdfast status' shows "
              "the progress",
              5);
}

// ---- After an erasure

Result<void> Vault::Impl::schedule_cleanup(std::span<const LockerId> erased, std::uint64_t number) {
  if (!entry_state.has_entries) return {};
  storage::LockerChange change = index_items::index_change();
  // A draft that has found a parent among these subjects is written now, or will be stale.
  ++entry_state.orphan_scans;
  gate.drain();
  for (const LockerId& locker : erased) {
    const Bytes children = record_entries::children_prefix(index_key, locker);
    HF_TRY(const bool has_children, has_index_item(children));
    if (has_children) add_orphan_task(children, 0, change);
    LockerId target = locker;
    if (is_hold_locker(locker)) {
      const auto hold = open(locker);
      if (!hold) continue;  // An earlier attempt has scheduled it.
      HF_TRY(const auto held, stored_hold(*hold));
      if (held) target = held->subject_locker;
    }
    HF_TRY(const bool is_referenced, has_index_item(record_entries::pointer_prefix(index_key, target)));
    if (!is_referenced) continue;
    Bytes item_key = "e";
    put_u64(item_key, number);
    item_key += index_items::mac(index_key, 'X', {locker.view()});
    Bytes sealed = record_entries::sealed_item(index_key, item_key, Bytes(locker.view()).append(target.view()));
    change.puts.push_back({std::move(item_key), std::move(sealed)});
  }
  return index_items::write_entries(store, std::move(change));
}

Result<bool> Vault::Impl::repair_once(Drafts& writer, ByteView pointers, const std::function<bool()>& stop,
                                      const OnChanged& changed) {
  bool is_complete = true;
  std::map<LockerId, Draft> drafts;
  // A record whose reference is kept is not rewritten, but it has changed for the flows that can no longer give it.
  std::map<LockerId, std::set<CollectionId>> affected;
  const auto commit_all = [&]() -> Result<void> {
    std::vector<Draft> all;
    std::vector<std::pair<LockerId, std::set<CollectionId>>> owners;
    for (auto& [locker, draft] : std::exchange(drafts, {})) {
      owners.emplace_back(locker, std::move(affected[locker]));
      all.push_back(std::move(draft));
    }
    affected.clear();
    const auto results = writer.commit(std::move(all));
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (!results[i] && !is_overtaken(results[i].error()) && !is_being_erased(results[i].error())) return results[i];
      is_complete = is_complete && results[i].has_value();
      const auto subject = results[i] && !owners[i].second.empty() ? open(owners[i].first) : unknown_subject();
      for (const CollectionId collection : subject ? owners[i].second : std::set<CollectionId>())
        changed(collection, *subject);
    }
    return {};
  };
  std::size_t seen = 0;
  HF_CHECK(
      visit_entries(pointers, [&](const storage::Item&, const record_entries::EntryPayload& entry) -> Result<bool> {
        yield_now_and_then();
        if (++seen % kPointersPerCommit == 0) HF_CHECK(commit_all());
        if (stop()) return is_complete = false;
        if (!drafts.contains(entry.locker)) {
          HF_TRY(auto subject, open_owner(entry.locker, entry.pseudonym));
          if (!subject) return true;
          HF_TRY(Draft draft, writer.begin(*std::move(subject)));
          drafts.emplace(entry.locker, std::move(draft));
        }
        affected[entry.locker].insert(entry.collection);
        const auto dropped = repair_record(drafts.at(entry.locker), entry.name());
        if (!dropped && !is_erased_since(dropped.error())) return std::unexpected<Error>(dropped.error());
        return true;
      }));
  HF_CHECK(commit_all());
  return is_complete;
}

Result<bool> Vault::Impl::repair_records(Drafts& writer, ByteView pointers, const std::function<bool()>& stop,
                                         const OnChanged& changed) {
  bool is_complete = false;
  for (int pass = 0; pass < kCleanupPassesMax && !is_complete && !stop(); ++pass) {
    HF_TRY(is_complete, repair_once(writer, pointers, stop, changed));
  }
  return is_complete;
}

Result<void> Vault::Impl::clean_references(Drafts& writer, const std::function<bool()>& stop,
                                           const OnChanged& changed) {
  const storage::LockerRead due{kIndexLocker, std::nullopt, "e"};
  HF_TRY(const storage::LockerContent tasks, std::move(store.fetch(storage::Shelf::records, {&due, 1}).front()));
  storage::LockerChange done = index_items::index_change();
  for (const auto& [item_key, value] : tasks.items) {
    HF_TRY(const Bytes lockers, index_items::opened(index_key, item_key, value));
    // While the key still exists, its references look alive. The end of the erasure calls for another cleanup.
    if (is_erasing(LockerId::from(lockers.substr(0, LockerId::kSize)).value_or(LockerId()))) continue;
    const LockerId target = LockerId::from(lockers.substr(LockerId::kSize)).value_or(LockerId());
    HF_TRY(const bool is_complete,
           repair_records(writer, record_entries::pointer_prefix(index_key, target), stop, changed));
    if (is_complete) done.deletes.push_back(item_key);
  }
  if (done.deletes.empty()) return {};
  // The entries that were deleted just now came after the last scrub of the engine's files.
  const std::lock_guard lock(locks.scrub);
  done.deletes.emplace_back(index_items::kScrubbedItem);
  return index_items::write_entries(store, std::move(done));
}

void Queries::maintain_records(const std::function<bool()>& stop, const OnChanged& changed) {
  Drafts writer(*impl_);
  Result<void> outcome = impl_->settle();
  impl_->schema_state.cleanup_due = true;
  while (impl_->schema_state.cleanup_due && impl_->entry_state.has_entries && !stop()) {
    const Exclusive turn(impl_->schema_state.cleaning);
    if (!turn.owns()) break;
    impl_->schema_state.cleanup_due = false;
    if (auto cleaned = impl_->clean_references(writer, stop, changed); !cleaned) outcome = std::move(cleaned);
    if (auto deleted = impl_->delete_orphans(writer, stop, changed); !deleted) outcome = std::move(deleted);
  }
  if (auto built = impl_->build_indexes(stop); !built) outcome = std::move(built);
  const std::lock_guard lock(impl_->schema_state.mutex);
  impl_->schema_state.problem = outcome ? "" : outcome.error().text();
}

RecordIndexStatus Queries::record_index_status() const {
  const std::lock_guard lock(impl_->schema_state.mutex);
  RecordIndexStatus out{{}, impl_->schema_state.migration.percent_done(), impl_->schema_state.problem};
  const auto now = impl_->schema_state.current.load();
  const IndexState state = impl_->schema_state.indexes.value_or(IndexState());
  if (state.links != IndexState::Links::current) out.indexes.emplace_back("parent links", false);
  if (!now) return out;
  for (const CollectionSchema& collection : now->collections) {
    for (const RecordIndex& index : collection.indexes) {
      if (out.indexes.empty() || out.indexes.back().first != index.name) out.indexes.emplace_back(index.name, true);
      out.indexes.back().second = out.indexes.back().second && state.complete.contains(index.id);
    }
  }
  return out;
}

}  // namespace holdfast::vault
