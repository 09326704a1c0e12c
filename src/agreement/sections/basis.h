#pragma once

#include <string>
#include <string_view>

#include "agreement/plan.h"

namespace holdfast::agreement {

std::string_view to_string(Basis);  ///< as written: "legal obligation"
/// Whom the flow takes in by what they chose: "takes only those who consented (basis 'consent')".
std::string describe_basis(const Flow& flow);

}  // namespace holdfast::agreement
