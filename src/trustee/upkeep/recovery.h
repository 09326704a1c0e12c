#pragma once

#include "base/result.h"
#include "storage/store.h"
#include "trustee/trustee.h"

// A restored store has forgotten what happened after its backup, while callers remember it. The first start after a
// restore keeps what they remember from applying to later data.
namespace holdfast::trustee {

/// Marks a store that no server has open as rolled back. If its log is completed from a copy, `first_newer_entry` is
/// the first entry that the records may lack.
Result<void> mark_restored(storage::Store& store, std::optional<std::uint64_t> first_newer_entry = {});
/// Records whether the log may lack entries from after the backup, such as erasures and suspensions. While it may, the
/// server releases nothing. Appending a newer copy, a declared gap, the witnesses and `store settle` end that.
Result<void> set_log_unconfirmed(storage::Store& store, bool is_unconfirmed);
Result<bool> is_log_unconfirmed(const storage::Store& store);
/// Ends that state before the first start, which logs the trustee's decision with log_accepted_loss.
Result<void> accept_log_loss(storage::Store& store);
Result<void> log_accepted_loss(Trustee::Impl& self);
/// Reads that state at a start. Witnesses have already confirmed the log, if the agreement has them check it.
Result<void> load_log_confirmation(Trustee::Impl& self);
/// refused "recovery.unsettled".
Result<void> require_log_confirmed(const Trustee::Impl& self);

/// Records that the keys are no older than the records, so that records without a key belong to erased people.
Result<void> note_keys_are_current(storage::Store& store);
/// True from mark_restored until recover_from_restore has finished.
Result<bool> is_restored(const storage::Store& store);

/// Does nothing unless the store is marked. Otherwise it ends all tickets and emergencies, raises record versions and
/// completes the erasures of subjects whose keys are gone. The mark is removed last, so a crash repeats the work.
Result<void> recover_from_restore(Trustee::Impl& self);

/// The first index of the log that a history lost in a restore may have used too. Nothing without a restore.
Result<std::optional<std::uint64_t>> first_reused_index(const storage::Store& store);

/// Notice numbers are log indices, which a restored log reuses. So a party has to list its notices once after a restore
/// before it can acknowledge any. conflict "notice.stale".
Result<void> require_notices_listed(const Trustee::Impl& self, std::string_view party);
Result<void> note_notices_listed(Trustee::Impl& self, std::string_view party);

}  // namespace holdfast::trustee
