// Adds up what went abroad. The report's counter decides what an entry disclosed, and who is abroad.
#pragma once

#include "audit/report/report.h"
#include "audit/watch/state.h"

namespace holdfast::watch {

/// `counted` covers the new entries of one round, and `ledger` is the state after them.
void add_to_digest(Digest& digest, const report::Report& counted, const ledger::Ledger& ledger);

}  // namespace holdfast::watch
