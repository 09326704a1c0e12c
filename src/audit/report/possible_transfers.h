#pragma once

#include "audit/report/report.h"

namespace holdfast::report {

/// A sentence for each reason why more data may have gone abroad than the report's entries show. Nothing may state that
/// no data went abroad unless this is empty. Holders and gaps before `since` do not count.
std::set<std::string> possible_transfers(const Report& report, UnixMillis since);

}  // namespace holdfast::report
