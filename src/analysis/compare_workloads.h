#pragma once

#include <vector>

#include "analysis/compare.h"

namespace holdfast::analysis {

/// The changes to workloads and to their destinations, ports and `collects`. Cells show only which categories reach
/// which party, and not a new host or a higher limit.
void compare_workloads(const agreement::Plan& before, const agreement::Plan& after, std::vector<Change>& out);

}  // namespace holdfast::analysis
