// Which category can reach which party in which form, over all uses: what pages show of an agreement.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <vector>

#include "analysis/reach.h"

namespace holdfast::analysis {

/// How much of a value arrives; the last reveals most. `asked`: in the clear, at a subject's own request only.
enum class Mark : std::uint8_t { aggregate, token, generalised, sealed, asked, clear };
Mark mark_of(const Source& source);

/// For each party and category, the ways that no other way makes redundant, the most revealing first. A lesser way
/// stays if it lasts longer, or if its form cannot be compared, such as an age band beside a year. The result therefore
/// holds on any day.
std::vector<Cell> most_revealing(const Reach& reach);

/// The analysis as data, which the console puts into words. console/src/agreement/analysis.ts has the members.
boost::json::object analysis_json(const Reach& reach);

}  // namespace holdfast::analysis
