// What an agreement lets reach other countries, for `agreement check` and `agreement new`.
#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"
#include "analysis/preview.h"

namespace holdfast::cli {

using analysis::ways_abroad;

/// Prints a line for each way abroad, or says that there is none.
void print_ways_abroad(const agreement::PlanPtr& plan);

/// The broadest categories of the stored data that no channel carries to `country`: "user", or some of its children.
std::vector<std::string> categories_kept_from(const agreement::PlanPtr& plan, const std::string& country);

}  // namespace holdfast::cli
