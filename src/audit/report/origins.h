// Browsers send to a port's origins directly, so a report has no figure for them and must not imply zero.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "agreement/checks/channels.h"
#include "audit/report/report.h"

namespace holdfast::report {

inline bool is_origin(const StandingChannel& standing) {
  return standing.channel == agreement::to_string(agreement::Channel::Kind::browser_origin);
}

/// True if an agreement of the period lists an origin.
inline bool has_origins(const Report& report) { return std::ranges::any_of(report.channels, is_origin); }

inline std::set<std::string> origin_countries(const Report& report) {
  std::set<std::string> out;
  for (const StandingChannel& each : report.channels) {
    if (is_origin(each) && each.party) out.insert(each.party->countries.begin(), each.party->countries.end());
  }
  return out;
}

inline bool has_origin_abroad(const Report& report) {
  return std::ranges::any_of(
      report.channels, [](const StandingChannel& each) { return is_origin(each) && each.party && each.party->abroad; });
}

}  // namespace holdfast::report
