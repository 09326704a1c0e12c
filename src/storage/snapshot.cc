#include "storage/snapshot.h"

namespace holdfast::storage {

Result<void> Snapshot::walk(Shelf shelf, const Visitor& visit) {
  // A remote engine reads the first items of many lockers at once. Most lockers have no more.
  constexpr std::size_t kLockersAtOnce = 512, kFirstItems = 64;
  for (std::optional<LockerId> after;;) {
    HF_TRY(const std::vector<ListedLocker> lockers, store_.list_versions(shelf, after, kLockersAtOnce));
    if (lockers.empty()) return {};
    after = lockers.back().id;
    std::vector<LockerRead> reads;
    reads.reserve(lockers.size());
    for (const ListedLocker& each : lockers) reads.push_back({each.id, std::nullopt, {}, kFirstItems});
    auto contents = store_.fetch(shelf, reads);
    for (std::size_t i = 0; i < lockers.size(); ++i) {
      HF_TRY(const LockerContent content, std::move(contents[i]));
      HF_CHECK(visit.locker(lockers[i]));
      for (const Item& item : content.items) HF_CHECK(visit.item(item.key, item.value));
      if (content.items.size() < kFirstItems) continue;
      Result<void> outcome;
      HF_CHECK(
          store_.scan(shelf, lockers[i].id, {}, content.items.back().key + '\0', [&](ByteView key, ByteView value) {
            outcome = visit.item(key, value);
            return outcome.has_value();
          }));
      HF_CHECK(outcome);
    }
  }
}

Result<void> MovableStore::read_snapshot(const std::function<Result<void>(Snapshot&)>& read) {
  Snapshot snapshot(*this);
  return read(snapshot);
}

}  // namespace holdfast::storage
