#pragma once

#include "ledger/ledger.h"

namespace holdfast::ledger {

/// The plan of the adopted version with this hash, under the rule packs that its adoption kept.
Result<agreement::PlanPtr> read_adopted_plan(const DocumentReader& documents, const Hash& hash);

}  // namespace holdfast::ledger
