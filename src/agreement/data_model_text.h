// The terms of the data model as sentences, for `agreement show` and the agreement's page.
#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// One sentence for each reference, index, withholding and legal hold.
std::vector<std::string> describe_data_model(const Collection& collection);
/// One sentence each for `queries`, `counts` and `legal-hold`.
std::vector<std::string> describe_data_access(const Plan& plan, const Flow& flow);

}  // namespace holdfast::agreement
