#include "vault/lifecycle/hold_copies.h"

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// The last byte of the key tree's own lockers is 0, 1 or 2. An item's key is a hold's locker id.
constexpr LockerId kHoldCopiesLocker{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}};

Result<void> apply_one(storage::Store& store, const storage::LockerChange& change) {
  HF_CHECK(store.apply({&change, 1}).front());
  return {};
}

}  // namespace

Result<void> save_hold_copy(storage::Store& store, const LockerId& hold, const HoldCopy& copy) {
  storage::LockerChange change{storage::Shelf::key_tree, kHoldCopiesLocker, storage::kAnyVersion, {}, {}};
  change.puts.push_back({Bytes(hold.view()), (copy.has_own_records ? '\1' : '\0') + copy.item});
  return apply_one(store, change);
}

Result<std::optional<HoldCopy>> load_hold_copy(const storage::Store& store, const LockerId& hold) {
  HF_TRY(const auto value, store.get(storage::Shelf::key_tree, kHoldCopiesLocker, hold.view()));
  if (!value || value->empty()) return std::optional<HoldCopy>();
  return std::optional(HoldCopy{value->starts_with('\1'), value->substr(1)});
}

Result<void> drop_hold_copies(storage::Store& store, std::span<const LockerId> lockers) {
  storage::LockerChange change{storage::Shelf::key_tree, kHoldCopiesLocker, storage::kAnyVersion, {}, {}};
  for (const LockerId& locker : lockers) {
    if (is_hold_locker(locker)) change.deletes.emplace_back(locker.view());
  }
  return change.deletes.empty() ? Result<void>() : apply_one(store, change);
}

Result<void> restore_hold(storage::Store& store, const LockerId& hold, const HoldCopy& copy) {
  storage::LockerChange change{storage::Shelf::records, hold, storage::kAnyVersion, {}, {}};
  change.puts.push_back({Bytes(kHoldItem), copy.item});
  return apply_one(store, change);
}

Result<std::uint64_t> count_holds_without_records(const storage::Store& store) {
  std::vector<LockerId> holds;
  HF_CHECK(store.scan(storage::Shelf::key_tree, kHoldCopiesLocker, {}, {}, [&](ByteView hold, ByteView value) {
    if (value.starts_with('\1')) holds.push_back(LockerId::from(hold).value_or(LockerId()));
    return true;
  }));
  std::uint64_t out = 0;
  for (const LockerId& hold : holds) {
    HF_TRY(const auto item, store.get(storage::Shelf::records, hold, kHoldItem));
    if (!item) ++out;
  }
  return out;
}

}  // namespace holdfast::vault
