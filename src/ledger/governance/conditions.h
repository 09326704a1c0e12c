// States that need attention, and that no other entry shows. Every released verifier must accept their entries, so
// these have the kind "refused" and count no request.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "evidence/formats/entry.h"

namespace holdfast::ledger::conditions {

/// The entry's `operation`.
inline constexpr std::string_view kBegun = "condition-begun", kEnded = "condition-ended",
                                  kConfirmed = "condition-confirmed";

/// The entry's `reason`. The words are fixed, because a confined mirror must not choose text for the log or a mail.
inline constexpr std::string_view kUnsettledRecovery = "unsettled-recovery", kFailingErasure = "failing-erasure",
                                  kWithheldPeople = "withheld-people";
inline constexpr std::string_view kOverdueBackup = "overdue-backup", kUnwatchedRights = "unwatched-rights";
inline constexpr std::string_view kFailingMirror = "failing-mirror";
inline constexpr std::string_view kErasureByHand = "by-hand", kRolledBack = "rolled-back";
inline constexpr std::array<std::string_view, 14> kMirrorPauses{
    kErasureByHand, kRolledBack,    "deletions", "bystanders", "missing-people", "same-people", "other-people",
    "unfinished",   "missing-rows", "requests",  "strangers",  "unchecked",      "returned",    "first-copy"};

inline std::vector<std::string_view> of_mirror() {
  std::vector<std::string_view> out{kFailingErasure, kWithheldPeople};
  for (const std::string_view pause : kMirrorPauses) out.push_back(pause);
  return out;
}

inline evidence::Refused event(std::string_view step, std::string_view condition) {
  return {std::string(step), "", std::string(condition), 0};
}

inline bool is_condition(const evidence::Refused& entry) {
  return entry.count == 0 && entry.operation.starts_with("condition-");
}

}  // namespace holdfast::ledger::conditions
