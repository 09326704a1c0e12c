// The order that lets a party open an escrow copy for a test.
#pragma once

#include "agreement/plan.h"
#include "base/clock.h"
#include "base/note.h"
#include "base/result.h"

namespace holdfast::ledger {

struct RehearsalOrder {
  Hash document;
  std::string party;
  VerifierKey key;  ///< of the party
  UnixMillis until = 0;
};

/// Checks the order's text, end and signatures, for which the signing terms are enough. The ledger also checks the
/// prohibitions and suspensions, so only an order that the log has (Custody::find_rehearsal) is valid.
/// Errors: "order.…", "agreement.rehearsal.quorum", "note.signature.wrong".
Result<RehearsalOrder> check_rehearsal_order(const agreement::Plan& plan, const Note& note, UnixMillis now);

}  // namespace holdfast::ledger
