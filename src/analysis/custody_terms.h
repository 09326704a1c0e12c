// The escrow, the trustee and declared gaps, as `show`, `diff` and `check` present them.
#pragma once

#include <string>
#include <vector>

#include "analysis/compare.h"
#include "analysis/reach.h"

namespace holdfast::analysis {

/// A paragraph each about the escrow, each workload's snapshots and the gap, if the version has them.
std::vector<std::string> custody_terms(const agreement::Plan& plan);
void compare_custody(const Reach& before, const Reach& after, std::vector<Change>& out);
/// Terms under which the parties could not replace a trustee that refuses or is gone.
std::vector<agreement::Finding> find_escrow_warnings(const agreement::Plan& plan);

}  // namespace holdfast::analysis
