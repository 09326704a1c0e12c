#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// May `signed_by` (sorted) open a flow in an emergency? Errors: refused "agreement.emergency.quorum".
Result<void> check_emergency_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by);
/// May they say that an emergency was in order, which `opened_by` declared? Whoever signs changes and did not declare
/// it may, and those who may change the agreement together. Errors: refused "agreement.review.quorum".
Result<void> check_review_quorum(const Plan& in_force, const std::vector<std::string>& opened_by,
                                 const std::vector<PartyIndex>& signed_by);

/// For people, of a flow that is not always open: "in an emergency alone, which any 2 of operator, trustee and overseer
/// declare, for at most 4 hours", "by request alone, each approved by oracle, …". Empty for all others.
std::string describe_by(const Plan& plan, const Flow& flow);
/// "in an emergency alone", "by request alone".
std::string_view describe_by_briefly(const Flow& flow);

}  // namespace holdfast::agreement
