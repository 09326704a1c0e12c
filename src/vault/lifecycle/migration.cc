#include "vault/lifecycle/migration.h"

namespace holdfast::vault {

// A cursor is the last locker visited, the count of lockers (u64) and the run.

Result<Migration::Cursor> Migration::read_cursor(ByteView run) const {
  HF_TRY(const auto saved, store_.get(storage::Shelf::records, home_, cursor_item_));
  constexpr std::size_t kRunAt = LockerId::kSize + 8;
  if (!saved || saved->size() < kRunAt || ByteView(*saved).substr(kRunAt) != run) return Cursor{};
  ByteReader reader(*saved);
  const auto after = LockerId::from(reader.take(LockerId::kSize));
  return Cursor{after, reader.u64()};
}

void Migration::publish(const Cursor& cursor) {
  lockers_done_ = cursor.lockers;
  percent_done_ = cursor.after ? static_cast<unsigned char>(cursor.after->view().front()) * 100u / 256u : 0u;
}

Result<void> Migration::load(ByteView run) {
  HF_TRY(const Cursor cursor, read_cursor(run));
  publish(cursor);
  return {};
}

Result<bool> Migration::step(ByteView run, const Visit& visit) {
  return step_batch(run, [&visit](std::span<const LockerId> lockers, storage::LockerChange& change) -> Result<void> {
    for (const LockerId& locker : lockers) HF_CHECK(visit(locker, change));
    return {};
  });
}

Result<bool> Migration::step_batch(ByteView run, const VisitBatch& visit) {
  constexpr std::size_t kBatch = 256;
  HF_TRY(const Cursor cursor, read_cursor(run));
  HF_TRY(const auto lockers, store_.list(storage::Shelf::records, cursor.after, kBatch));
  if (lockers.empty()) return false;
  storage::LockerChange change{storage::Shelf::records, home_, storage::kAnyVersion, {}, {}};
  HF_CHECK(visit(lockers, change));
  const Cursor next{lockers.back(), cursor.lockers + lockers.size()};
  Bytes saved(next.after->view());
  put_u64(saved, next.lockers);
  change.puts.push_back({cursor_item_, saved.append(run)});
  HF_CHECK(store_.apply({&change, 1}).front());
  publish(next);
  return true;
}

}  // namespace holdfast::vault
