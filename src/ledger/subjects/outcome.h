#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::ledger {

/// What a party claims to have found after it erased a person. Each but `incomplete` acknowledges the notice.
/// Snapshots depend on the order.
enum class Outcome : std::uint8_t { checked, residue_found, partly_checked, not_checked, incomplete, kept };

inline constexpr std::array<std::string_view, 6> kOutcomeWords{"checked",     "residue-found", "partly-checked",
                                                               "not-checked", "incomplete",    "kept"};

constexpr std::size_t index_of(Outcome outcome) { return static_cast<std::size_t>(outcome); }
/// invalid "notice.outcome".
Result<Outcome> parse_outcome(std::string_view word);

/// One party's notices by their latest outcome, over the whole log.
struct OutcomeCounts {
  std::string party;
  std::array<std::uint64_t, kOutcomeWords.size()> counts{};

  /// "3 checked, 1 residue found"
  std::string text() const;
};

/// Whose claim an outcome is, and what it leaves out. Show it wherever outcomes are shown.
std::string_view outcome_caveat();

}  // namespace holdfast::ledger
