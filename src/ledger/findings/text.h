// Findings on a terminal.
#pragma once

#include <boost/json/fwd.hpp>
#include <string>

#include "ledger/findings/findings.h"

namespace holdfast::findings {

/// A heading and one indented line for each of the first findings. `findings` is what to_json returns.
std::vector<std::string> to_lines(const boost::json::array& findings);
/// "2 findings need attention (1 critical)"; empty if all are only information.
std::string summary(const boost::json::array& findings);

}  // namespace holdfast::findings
