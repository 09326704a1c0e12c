// Totals by country: the recipients of a report, added up for each country that they count towards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "audit/report/report.h"

namespace holdfast::report {

/// One row for each country of `report.recipients`, those outside `home` first.
std::vector<Country> sum_by_country(const Report& report, const std::vector<std::string>& home);

/// The names of the country's recipients, sorted and each once.
std::vector<std::string> parties_of(const Report& report, const Country& country);
/// How many exports and links to My data the country's recipients received. These are not releases of a flow.
std::uint64_t handovers_of(const Report& report, const Country& country);
/// How many exact counts the country's recipients received. The log does not say whom they were about.
std::uint64_t counts_of(const Report& report, const Country& country);

}  // namespace holdfast::report
