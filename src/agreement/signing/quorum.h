#pragma once

#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// True if `signed_by` (sorted) has every party that the quorum names, and enough others. A recipient counts only where
/// it is named, as a notary is.
bool meets(const Quorum& quorum, const Plan& plan, const std::vector<PartyIndex>& signed_by);

}  // namespace holdfast::agreement
