#pragma once

#include <string>

#include "agreement/plan.h"

namespace holdfast::typegen {

/// Types of what each flow gives and each collection takes, as JSON has it, for the code of an app's backend: a whole
/// file of TypeScript (`Flows` and `Collections`), or of Python (a TypedDict each; Python 3.9 and newer).
std::string typescript_types(const agreement::Plan& plan);
std::string python_types(const agreement::Plan& plan);

}  // namespace holdfast::typegen
