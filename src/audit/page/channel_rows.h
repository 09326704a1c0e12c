#pragma once

#include <boost/json/array.hpp>
#include <string>
#include <vector>

#include "audit/report/report.h"

namespace holdfast::page {

/// "safeguard: X (declared, not proven)"; empty if there is none.
std::string safeguard_text(const std::string& safeguard);

/// One row for each party, those abroad first and "anybody" last: name, place, abroad, safeguard and does[].text.
boost::json::array channel_rows(const std::vector<report::StandingChannel>& channels);

/// One row for each trustee abroad: name, place and safeguard.
boost::json::array custody_abroad(const std::vector<report::StandingChannel>& channels);

}  // namespace holdfast::page
