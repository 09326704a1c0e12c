// A workload's term `staff`: who may administer the app under a ticket.
#pragma once

#include "agreement/syntax/terms.h"

namespace holdfast::agreement {

void read_staff_access(const Node& node, Workload& workload, Draft& draft);
/// Reads the paths that an HTTPS port refuses, without their last slash and in lower case.
void read_staff_paths(const Node& node, HttpsTerms& out, Findings& findings);
/// Checks the term against the workload's ports and the other workloads. Call it after all workloads are read.
void check_staff_access(const Workload& workload, Draft& draft);

}  // namespace holdfast::agreement
