// What the server adds to imports that follow a database.
#pragma once

#include "trustee/impl.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

/// A pseudonym in base64url.
using PseudonymText = Fixed<22, struct PseudonymTextTag>;

/// refused "caller.mirror", which is logged.
Result<void> require_mirror(Trustee::Impl& self, const Active& active, const Caller& caller);

/// Removes the pseudonym from "PSEUDONYM ID". Errors: invalid "record.subject"; those of check_subject_id.
Result<PseudonymText> take_pseudonym(std::string& subject);

/// Removes the `blank` references to people who are not held. In a merge they stay as removals.
void blank_erased_references(const Trustee::Impl& self, const agreement::Collection& collection, bool is_merge,
                             vault::Record& record);

}  // namespace holdfast::trustee
