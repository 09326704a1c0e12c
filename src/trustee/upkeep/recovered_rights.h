// A recovered log can be newer than the keys. Its entries name only pseudonyms, so the rights of somebody who joined
// after the backup match nobody, and that person comes back under a new pseudonym when the writes are repeated.
#pragma once

#include <boost/json/fwd.hpp>

#include "storage/store.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// Tells the next start that the log's entries from `first` on may be newer than the records.
Result<void> note_newer_entries(storage::Store& store, std::uint64_t first);
/// Matches the rights in those entries with the keys. It must precede the start's erasures, which destroy keys.
Result<void> match_recovered_rights(Trustee::Impl& self);

/// True if no flow may use this subject until the trustee has settled a recovery, or while the mirror doubts them.
bool is_withheld(const Trustee::Impl& self, const Pseudonym& subject);
/// refused "recovery.unsettled", "subject.withheld".
Result<void> require_not_withheld(const Trustee::Impl& self, const Pseudonym& subject);
bool is_recovery_unsettled(const Trustee::Impl& self);
/// Only the trustee gets the entries' numbers, because they show whose requests came from new people.
void add_recovery_json(boost::json::object& status, const Trustee::Impl& self, bool is_for_trustee);

/// True while the parties may be repeating writes whose idempotency keys a restore has lost.
bool expects_repeated_writes(const Trustee::Impl& self);
/// Such a write looks new, so none may recreate a person whom the recovery has erased. conflict "subject.erased".
Result<void> refuse_erased_in_recovery(const Trustee::Impl& self, const LockerId& locker);

}  // namespace holdfast::trustee
