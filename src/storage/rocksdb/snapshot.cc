#include "storage/rocksdb/snapshot.h"

#include "storage/rocksdb/lockers.h"

namespace holdfast::storage {

RocksSnapshot::RocksSnapshot(const MovableStore& store, const RocksInstance& records, const RocksInstance& keys)
    : Snapshot(store), records_(records), keys_(keys) {
  for (const RocksInstance* instance : {&records_, &keys_}) {
    rocksdb::ReadOptions options;
    options.total_order_seek = true;
    options.fill_cache = false;
    options.snapshot = instance->db().GetSnapshot();
    const std::size_t families = (instance == &keys_ ? keys_families() : records_families()).size();
    for (std::size_t i = 0; i < families; ++i)
      iterators_.emplace_back(instance->db().NewIterator(options, instance->family(i)));
    instance->db().ReleaseSnapshot(options.snapshot);
  }
}

Result<void> RocksSnapshot::walk(Shelf shelf, const Visitor& visit) {
  const RocksInstance& instance = shelf == Shelf::records ? records_ : keys_;
  const std::size_t first = 2 * static_cast<std::size_t>(shelf);
  const auto items = std::move(iterators_[first]), states = std::move(iterators_[first + 1]);
  items->SeekToFirst();
  for (states->SeekToFirst(); states->Valid() && items->status().ok();) {
    HF_TRY(const LockerState state, decode_locker(view(states->value()), instance.path()));
    const auto id = LockerId::from(view(states->key()));
    states->Next();
    if (!id || !state.exists) continue;
    HF_CHECK(visit.locker({*id, state.version()}));
    for (rocksdb::Iterator* const it : {items.get(), states.get()}) {  // Hot items follow their locker's state.
      for (; it->Valid() && it->key().starts_with(slice(id->view())); it->Next())
        HF_CHECK(visit.item(view(it->key()).substr(LockerId::kSize), view(it->value())));
    }
  }
  for (const rocksdb::Status& status : {items->status(), states->status()}) {
    if (!status.ok()) return std::unexpected<Error>(instance.error(status));
  }
  if (!items->Valid()) return {};
  return fail(Code::corrupt, "storage.corrupt", instance.path(), "an item belongs to no locker; restore a backup");
}

}  // namespace holdfast::storage
