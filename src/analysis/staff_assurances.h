// What holds of a workload's administrators, with and without the term `staff`.
#pragma once

#include <string>
#include <vector>

#include "analysis/assurances.h"

namespace holdfast::analysis {

void add_staff_guarantees(const agreement::Plan& plan, const agreement::Workload& workload,
                          std::vector<Assurance>& out);
/// What rests on a party's word, and what stays open.
void add_staff_limits(const agreement::Plan& plan, const agreement::Workload& workload, std::vector<Assurance>& out);

/// The sentence, after a space, for a workload that serves subjects and lacks the term; or nothing.
std::string uncounted_administrators_caveat(const agreement::Workload& workload);
/// What a No assumes about a workload that has the term, to follow "that"; or nothing.
std::string staff_claim(const agreement::Workload& workload);

/// "the service account '7'", "the service accounts '7', '8'".
std::string excepted_text(const agreement::StaffAccess& staff);

}  // namespace holdfast::analysis
