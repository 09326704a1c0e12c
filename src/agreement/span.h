#pragma once

#include <fmt/format.h>

#include <chrono>
#include <string>

namespace holdfast::agreement {

/// How long something is kept, in the largest unit that says it exactly: "5 years", "400 days", "36 hours".
inline std::string span_text(std::chrono::seconds span) {
  const auto hours = span.count() / 3600;
  const auto text = [](auto count, const char* unit) {
    return fmt::format("{} {}{}", count, unit, count == 1 ? "" : "s");
  };
  if (span.count() % 3600 != 0) return text(span.count() / 60, "minute");
  if (hours % (365 * 24) == 0) return text(hours / (365 * 24), "year");
  return hours % 24 == 0 ? text(hours / 24, "day") : text(hours, "hour");
}

/// What follows the time for which snapshots have an erased person.
inline const char* last_snapshot_text(bool keeps_last) {
  return keeps_last ? ", or in the last good one until a newer one replaces it" : "";
}

}  // namespace holdfast::agreement
