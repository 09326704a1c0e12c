// Deletes the children of parents that are gone, and links stored records after the schema's parents have changed.
//
// A task ('j' item) names a prefix of back-pointers ('t' items). It is on disk before its parent is removed, and each
// child is checked again, so a task whose removal never happened does no harm.
#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::size_t kTasksPerScan = 1024, kTaskIdBytes = 8;

}  // namespace

void Vault::Impl::add_orphan_task(ByteView children, UnixMillis due, storage::LockerChange& change) {
  Bytes key = "j";
  put_u64(key, static_cast<std::uint64_t>(due));
  // The random id keeps a scan from deleting a later task for the same parent.
  change.puts.push_back({key + random_bytes(kTaskIdBytes), Bytes(children)});
}

bool Vault::Impl::add_orphan_tasks(const Draft& draft, storage::LockerChange& change) const {
  const std::size_t before = change.puts.size();
  for (const auto& [prefix, record] : draft.indexed_) {
    if (!record.ends_children) continue;
    const RecordName name{record.collection, record.key, record.deposited};
    add_orphan_task(record_entries::children_prefix(index_key, draft.subject().locker(), name), 0, change);
  }
  for (const auto& [children, due] : draft.held_orphans_) add_orphan_task(children, due, change);
  return change.puts.size() > before;
}

Result<void> Vault::Impl::delete_orphans(Drafts& writer, const std::function<bool()>& stop, const OnChanged& changed) {
  const storage::LockerRead read{kIndexLocker, std::nullopt, "j", kTasksPerScan};
  HF_TRY(storage::LockerContent tasks, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  std::erase_if(tasks.items, [now = clock.now()](const storage::Item& task) {
    return std::cmp_greater(ByteReader(ByteView(task.key).substr(1)).u64(), now);
  });
  if (tasks.items.empty()) return {};
  // After the first wait the parents are gone. After the second, each of their children is written or will be stale.
  gate.drain();
  ++entry_state.orphan_scans;
  gate.drain();
  storage::LockerChange done = index_items::index_change();
  Result<void> outcome;  // One damaged child must not keep the other tasks waiting.
  for (const auto& [task, children] : tasks.items) {
    const auto is_complete = repair_records(writer, children, stop, changed);
    if (!is_complete) outcome = std::unexpected<Error>(is_complete.error());
    if (is_complete.value_or(false)) done.deletes.push_back(task);
  }
  if (!done.deletes.empty()) schema_state.cleanup_due = true;  // The deleted children may have had children.
  HF_CHECK(index_items::write_entries(store, std::move(done)));
  return outcome;
}

Result<void> Vault::Impl::relink_children(const LockerId& locker) {
  if (locker == kBatchLocker || locker == kIndexLocker) return {};
  Drafts writer(*this);
  const auto relink = [&]() -> Result<void> {
    HF_TRY(Subject subject, open(locker));
    HF_TRY(Draft draft, writer.begin(std::move(subject)));
    std::vector<std::tuple<CollectionId, Bytes, UnixMillis>> rows;
    HF_CHECK(visit_stored(draft.subject(), [&](const RecordName& name, std::uint64_t, const Record& stored) {
      const CollectionSchema* const declared = draft.schema_ ? draft.schema_->find(name.collection) : nullptr;
      const bool is_linked =
          has_envelope(stored) && Envelope::decode(stored.values.back().value).value_or(Envelope()).parent;
      if (is_linked || (declared && declared->parent)) rows.emplace_back(name.collection, name.key, name.deposited);
      return Result<bool>(true);
    }));
    for (const auto& [collection, key, deposited] : rows) HF_CHECK(repair_record(draft, {collection, key, deposited}));
    return writer.commit(std::move(draft));
  };
  constexpr int kTriesMax = 64;
  for (int tries = 1;; ++tries) {
    Result<void> done = relink();
    if (done || is_unknown(done.error()) || is_being_erased(done.error()) || is_erased_since(done.error())) return {};
    if (!is_overtaken(done.error()) || tries == kTriesMax) return done;
  }
}

}  // namespace holdfast::vault
