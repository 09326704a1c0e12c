// Who could administer the workloads' apps.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "audit/report/report.h"

namespace holdfast::report {

/// Fills in what the ledger knows at `at`, which is the end of the period or of the log. Call it after `exposure` is
/// complete.
void add_staff_history(Report& report, const ledger::Ledger& ledger, UnixMillis at);

/// The workloads whose administrators needed no ticket at some time after `since`, each with the end of that time.
std::map<std::string, std::optional<UnixMillis>> uncounted_administrators(const Report& report, UnixMillis since);

/// "the administrators of the app in workload 'site' can read …"
std::string uncounted_administrators_text(const std::string& workload, std::optional<UnixMillis> until);

}  // namespace holdfast::report
