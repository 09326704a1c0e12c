// A legal hold has the secrets that open other people's `keep` references to its erased subject. Those secrets must
// travel with the keys: records that are older than the hold are restored with keys that no longer have the subject.
// So each hold has a copy of its item on the key tree shelf. The copy is encrypted under the hold's key, and has no id.
#pragma once

#include <optional>
#include <span>

#include "storage/store.h"

namespace holdfast::vault {

struct HoldCopy {
  bool has_own_records = false;  ///< the hold has records of the erased subject, which no copy can bring back
  Bytes item;                    ///< the hold's item as its locker stores it; empty if it keeps no reference
};

/// On disk on return.
Result<void> save_hold_copy(storage::Store& store, const LockerId& hold, const HoldCopy& copy);
Result<std::optional<HoldCopy>> load_hold_copy(const storage::Store& store, const LockerId& hold);
/// Lockers that are not those of holds are skipped.
Result<void> drop_hold_copies(storage::Store& store, std::span<const LockerId> lockers);
/// Puts the copy's item into the hold's empty locker, so that the references open again.
Result<void> restore_hold(storage::Store& store, const LockerId& hold, const HoldCopy& copy);
/// The holds that had records of their own, and of which the store has only the copy. It needs no key.
Result<std::uint64_t> count_holds_without_records(const storage::Store& store);

}  // namespace holdfast::vault
