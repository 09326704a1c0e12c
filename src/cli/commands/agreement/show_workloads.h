// The section on workloads in `agreement show`. An agreement without workloads has none.
#pragma once

#include <boost/json/object.hpp>

#include "agreement/plan.h"

namespace holdfast::cli {

void print_agreed_workloads(const agreement::Plan& plan);
/// Adds the members "workloads" and "assurances".
void add_agreed_workloads(const agreement::Plan& plan, boost::json::object& out);

}  // namespace holdfast::cli
