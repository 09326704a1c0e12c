#include "storage/rocksdb/lockers.h"

#include <rocksdb/snapshot.h>

#include <algorithm>
#include <map>

#include "storage/bulk_read.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kBatchBytesMax = 32u << 20;

Bytes encode(const LockerState& state) {
  Bytes out;
  put_u64(out, state.changes);
  out.push_back(state.exists ? 1 : 0);
  return out;
}

std::size_t lock_name(const LockerId& id) { return std::hash<ByteView>{}(id.view()); }

}  // namespace

Result<LockerState> decode_locker(ByteView stored, const std::string& path) {
  ByteReader in(stored);
  const Version changes = in.u64();
  const std::uint8_t exists = in.u8();
  if (!in.done() || exists > 1) {
    return fail(Code::corrupt, "storage.corrupt", path, "a locker's state is malformed; restore a backup");
  }
  return LockerState{changes, exists == 1};
}

const std::vector<FamilySpec>& records_families() {
  static const std::vector<FamilySpec> families{{"items", FamilyKind::items}, {"states", FamilyKind::hot_states}};
  return families;
}

const std::vector<FamilySpec>& keys_families() {
  static const std::vector<FamilySpec> families{{"items", FamilyKind::keys},
                                                {"states", FamilyKind::states},
                                                {"tree-items", FamilyKind::key_tree, true},
                                                {"tree-states", FamilyKind::states, true}};
  return families;
}

Bytes RocksLockers::item_key(const LockerId& id, ByteView key) {
  Bytes whole;
  whole.reserve(LockerId::kSize + key.size());
  whole.append(id.view()).append(key);
  return whole;
}

Result<std::optional<Bytes>> RocksLockers::get(const LockerId& id, ByteView key) const {
  return instance_.get(family_of(key), item_key(id, key));
}

Result<LockerState> RocksLockers::state(const LockerId& id) const {
  const StateCache::Lookup cached = cache_.find(id);
  if (cached.state) return *cached.state;
  HF_TRY(const LockerState stored, state_from(instance_.get(states_, id.view())));
  cache_.fill(id, stored, cached.generation);
  return stored;
}

Result<LockerState> RocksLockers::state_from(const Result<std::optional<Bytes>>& read) const {
  HF_TRY(const std::optional<Bytes> stored, read);
  if (!stored) return LockerState{};
  return decode_locker(*stored, instance_.path());
}

Result<void> RocksLockers::write(rocksdb::WriteBatch& batch, const States& states) {
  for (const auto& [id, state] : states) {
    batch.Put(instance_.family(states_), slice(id.view()), encode(state));
    cache_.begin_write(id);
  }
  Result<void> written = batch.Count() == 0 ? Result<void>() : instance_.write(batch);
  for (const auto& [id, state] : states) cache_.end_write(id, written ? std::optional(state) : std::nullopt);
  return written;
}

Result<void> RocksLockers::add_summary(rocksdb::WriteBatch& batch, const Summary& summary,
                                       std::span<const std::size_t> applied) const {
  HF_TRY(const LockerState present, state(summary.locker));
  if (!present.exists)
    return fail(Code::corrupt, "storage.corrupt", instance_.path(), "a locker's state is missing; restore a backup");
  LockerChange change;
  const Item& item = change.puts.emplace_back(summary.describe(applied));
  HF_CHECK(check_bounds(change));
  batch.Put(instance_.family(family_of(item.key)), item_key(summary.locker, item.key), slice(item.value));
  return {};
}

void RocksLockers::apply(std::span<const LockerChange> changes, std::span<const std::size_t> which,
                         std::vector<Result<Version>>& results, bool places, const Summary* summary) {
  NamedLocks::Names names;
  names.reserve(which.size());
  for (const std::size_t i : which) names.push_back(lock_name(changes[i].locker));
  const NamedLocks::Guard guard(locks_, std::move(names));

  rocksdb::WriteBatch batch;
  States states;  // a later change of the same locker sees the earlier one
  const auto add = [&](const LockerChange& change) -> Result<Version> {
    HF_CHECK(check_bounds(change));
    const auto known = states.find(change.locker);
    HF_TRY(const LockerState present, known == states.end() ? state(change.locker) : known->second);
    HF_TRY(const LockerState next, places ? after_placing(change) : after_change(present, change));
    if (!next.exists) return Version{0};
    states.insert_or_assign(change.locker, next);
    for (const Bytes& key : change.deletes)
      batch.Delete(instance_.family(family_of(key)), item_key(change.locker, key));
    for (const Item& item : change.puts) {
      batch.Put(instance_.family(family_of(item.key)), item_key(change.locker, item.key), slice(item.value));
    }
    return next.version();
  };
  std::vector<std::size_t> batched;
  const auto write_batched = [&] {
    Result<void> written = summary && !batched.empty() ? add_summary(batch, *summary, batched) : Result<void>();
    if (written) written = write(batch, states);
    for (const std::size_t i : batched) {
      if (!written) results[i] = std::unexpected<Error>(written.error());
    }
    batch.Clear();
    batched.clear();
    states.clear();
  };
  for (const std::size_t i : which) {
    results[i] = add(changes[i]);
    if (results[i]) batched.push_back(i);
    // Each locker is whole; a record of the engine's log is not to be larger than can be read again at a start.
    if (batch.GetDataSize() >= kBatchBytesMax) write_batched();
  }
  write_batched();
}

Result<void> RocksLockers::scan(const LockerId& id, ByteView prefix, ByteView from,
                                const std::function<bool(ByteView, ByteView)>& visit) const {
  if (instance_.family(items_) == nullptr) return {};
  const ByteView start = std::max(prefix, from);
  const Bytes end = after_prefix(item_key(id, prefix));
  const rocksdb::Slice end_slice(end);
  rocksdb::ReadOptions options;
  options.fill_cache = !BulkRead::is_active();
  options.prefix_same_as_start = true;  // lets the filters skip files without this locker
  if (!end.empty()) options.iterate_upper_bound = &end_slice;
  const auto scan_from = [&](ByteView first) -> Result<bool> {
    const std::unique_ptr<rocksdb::Iterator> it(
        instance_.db().NewIterator(options, instance_.family(family_of(first))));
    for (it->Seek(item_key(id, first)); it->Valid(); it->Next()) {
      if (!visit(view(it->key()).substr(LockerId::kSize), view(it->value()))) return false;
    }
    if (!it->status().ok()) return std::unexpected<Error>(instance_.error(it->status()));
    return true;
  };
  // Hot items sort last, so only a scan without a prefix reads both families.
  std::optional<rocksdb::ManagedSnapshot> of_both;
  if (has_hot_items_ && prefix.empty() && family_of(start) == items_)
    options.snapshot = of_both.emplace(&instance_.db()).snapshot();
  HF_TRY(const bool goes_on, scan_from(start));
  if (goes_on && of_both) HF_CHECK(scan_from({&kHotItem, 1}));
  return {};
}

Result<void> RocksLockers::remove(std::span<const LockerId> ids, std::vector<Bytes>* removed) {
  NamedLocks::Names names(ids.size());
  std::ranges::transform(ids, names.begin(), lock_name);
  const NamedLocks::Guard guard(locks_, std::move(names));

  rocksdb::WriteBatch batch;
  States states;
  for (const LockerId& id : ids) {
    HF_TRY(const LockerState present, state(id));
    if (!present.exists) continue;
    HF_CHECK(scan(id, {}, {}, [&](ByteView key, ByteView value) {
      batch.Delete(instance_.family(family_of(key)), item_key(id, key));
      if (removed) removed->emplace_back(value);
      return true;
    }));
    states.emplace(id, after_removal(present));
  }
  return write(batch, states);
}

Result<std::vector<ListedLocker>> RocksLockers::list(std::optional<LockerId> after, std::size_t count) const {
  std::vector<ListedLocker> out;
  if (instance_.family(states_) == nullptr) return out;
  const std::unique_ptr<rocksdb::Iterator> it(
      instance_.db().NewIterator(rocksdb::ReadOptions(), instance_.family(states_)));
  if (after) {
    it->Seek(slice(after->view()));
    if (it->Valid() && view(it->key()) == after->view()) it->Next();
  } else {
    it->SeekToFirst();
  }
  for (; it->Valid() && out.size() < count; it->Next()) {
    if (it->key().size() > LockerId::kSize && it->key()[LockerId::kSize] == kHotItem) continue;
    const auto id = LockerId::from(view(it->key()));
    if (!id)
      return fail(Code::corrupt, "storage.corrupt", instance_.path(), "a locker's id is malformed; restore a backup");
    HF_TRY(const LockerState state, decode_locker(view(it->value()), instance_.path()));
    if (state.exists) out.push_back({*id, state.version()});
  }
  if (!it->status().ok()) return std::unexpected<Error>(instance_.error(it->status()));
  return out;
}

}  // namespace holdfast::storage
