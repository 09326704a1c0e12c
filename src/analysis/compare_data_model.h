// Compares references, indexes, withheld fields and legal holds between two versions of an agreement.
#pragma once

#include <vector>

#include "analysis/compare.h"

namespace holdfast::analysis {

/// `old` is empty for a new collection.
void compare_data_model(const agreement::Collection& old, const agreement::Collection& collection,
                        std::vector<Change>& out);
/// Compares a flow's `queries`, `counts` and `legal-hold`.
void compare_index_access(const agreement::Plan& before, const agreement::Flow& old, const agreement::Plan& after,
                          const agreement::Flow& flow, std::vector<Change>& out);

}  // namespace holdfast::analysis
