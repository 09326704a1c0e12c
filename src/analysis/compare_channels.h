#pragma once

#include <vector>

#include "analysis/compare.h"

namespace holdfast::analysis {

/// The changes that no cell shows: auditors, who receives record keys, the categories of keys and subject ids, the
/// home region, safeguards, and the parties' legal names and contacts.
void compare_channels(const agreement::Plan& before, const agreement::Plan& after, std::vector<Change>& out);

}  // namespace holdfast::analysis
