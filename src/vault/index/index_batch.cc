// Reads of the lookup index for many subjects at once. On a remote store, one round trip per subject would set the pace
// of imports and erasures.
#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {

using namespace index_items;

namespace {

/// Calls `visit` with each value of a unique lookup that the encoded record has.
template <class Visit>
void visit_unique_values(const Lookups& lookups, CollectionId collection, ByteView record, const Visit& visit) {
  for (const auto& each : lookups.all) {
    if (!each->lookup.unique || each->lookup.retention.collection != collection) continue;
    const ByteView value = value_in(each->lookup, record);
    std::string plain = value.empty() ? "" : each->lookup.plain(value);
    if (!plain.empty() && plain != kUnfindable) visit(PlainWanted{each.get(), std::move(plain), value});
  }
}

}  // namespace

std::shared_ptr<const void> LookupIndex::expect(CollectionId collection, std::span<const ByteView> records) const {
  auto lookups = impl_->lookup_state.current.load();
  // A remote store has many searches in flight at once, which one pass would not.
  if (!lookups || !lookups->complete() || !impl_->store.is_embedded()) return nullptr;
  std::vector<Bytes> prefixes;
  for (const ByteView record : records) {
    visit_unique_values(*lookups, collection, record, [&](const PlainWanted& value) {
      prefixes.push_back(value_prefix(impl_->index_key, value.each->id, value.plain));
    });
  }
  return impl_->free_values.add(impl_->store, std::move(lookups), prefixes);
}

std::vector<bool> Vault::Impl::are_unindexed(std::span<const PlainWanted> wanted) const {
  std::vector<bool> out(wanted.size());
  std::vector<storage::LockerRead> reads;
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const Lookups::Each& each = *wanted[i].each;
    if (!each.complete && !each.earlier.empty()) continue;  // the value may be indexed under an earlier version
    Bytes prefix = value_prefix(index_key, each.id, wanted[i].plain);
    out[i] = free_values.contains(each, prefix);
    if (out[i]) continue;
    reads.push_back({kIndexLocker, std::nullopt, std::move(prefix)});
    places.push_back(i);
  }
  const auto found = store.fetch(storage::Shelf::records, reads);
  for (std::size_t i = 0; i < found.size(); ++i) out[places[i]] = found[i] && found[i]->items.empty();
  return out;
}

void Vault::Impl::note_unindexed(std::span<Result<Draft>> drafts, CollectionId collection,
                                 std::span<const ByteView> records) const {
  std::vector<PlainWanted> wanted;
  std::vector<Draft*> owners;
  for (std::size_t i = 0; i < records.size(); ++i) {
    // Most records of known subjects keep their values, and then the index is not read at all.
    if (!drafts[i] || !drafts[i]->lookups_ || drafts[i]->change_.expected != 0) continue;
    visit_unique_values(*drafts[i]->lookups_, collection, records[i], [&](PlainWanted value) {
      wanted.push_back(std::move(value));
      owners.push_back(&*drafts[i]);
    });
  }
  const std::vector<bool> unindexed = are_unindexed(wanted);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (unindexed[i]) owners[i]->unindexed_.emplace_back(wanted[i].each, std::move(wanted[i].plain));
  }
}

std::vector<Result<storage::LockerContent>> Vault::Impl::owned_entries(std::span<const LockerId> lockers) const {
  std::vector<storage::LockerRead> reads;
  reads.reserve(lockers.size());
  for (const LockerId& locker : lockers) reads.push_back({kIndexLocker, std::nullopt, owner_prefix(index_key, locker)});
  return store.fetch(storage::Shelf::records, reads);
}

}  // namespace holdfast::vault
