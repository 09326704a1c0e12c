#pragma once

#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// May `signed_by` (sorted) suspend something? Errors: unsupported "agreement.suspend.undeclared" (changes.suspend is
/// not there), refused "agreement.suspend.quorum".
Result<void> check_suspend_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by);
/// May they lift a suspension? Whoever may suspend may, and whoever may change the agreement. Errors: refused
/// "agreement.resume.quorum".
Result<void> check_resume_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by);

}  // namespace holdfast::agreement
