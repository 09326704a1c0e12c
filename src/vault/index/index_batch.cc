// Reads of the lookup index for many subjects at once. On a remote store, one round trip per subject would set the pace
// of imports and erasures.
#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {

using namespace index_items;

std::vector<bool> Vault::Impl::are_unindexed(std::span<const PlainWanted> wanted) const {
  std::vector<storage::LockerRead> reads;
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i].each->ids().size() > 1) continue;  // the value may be indexed under an earlier version
    reads.push_back({kIndexLocker, std::nullopt, value_prefix(index_key, wanted[i].each->id, wanted[i].plain)});
    places.push_back(i);
  }
  std::vector<bool> out(wanted.size());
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
    for (const auto& each : drafts[i]->lookups_->all) {
      if (!each->lookup.unique || each->lookup.retention.collection != collection) continue;
      const ByteView value = value_in(each->lookup, records[i]);
      std::string plain = value.empty() ? "" : each->lookup.plain(value);
      if (plain.empty() || plain == kUnfindable) continue;
      wanted.push_back({each.get(), std::move(plain), value});
      owners.push_back(&*drafts[i]);
    }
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
