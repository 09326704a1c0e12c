#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// "profile.email", as a flow's `finds` has it.
std::string name_of(const Plan& plan, const Finds& finds);
/// All of a flow's, in the document's order.
std::vector<std::string> found_by(const Plan& plan, const Flow& flow);
/// For people, of a flow that finds any: "finds people by profile.email, with their ids".
std::string describe_finds(const Plan& plan, const Flow& flow);

}  // namespace holdfast::agreement
