// When the time ended in which an app's administrators needed no ticket.
#pragma once

#include <algorithm>
#include <optional>

#include "ledger/governance/staff_rights.h"

namespace holdfast::ledger {

/// `last_version` is the last agreement that let them in without one. The term `staff` takes effect only when the
/// mirror has confirmed it. Nothing if that time has not ended.
inline std::optional<UnixMillis> uncounted_until(const Ledger& ledger, std::string_view workload,
                                                 std::uint32_t last_version) {
  const auto next = std::ranges::upper_bound(ledger.adoptions(), last_version, {}, &Ledger::Adoption::version);
  const StaffRights::Control* const control = ledger.staff().control(workload);
  if (next == ledger.adoptions().end() || (control && control->since == 0)) return std::nullopt;
  return std::max(next->at, control ? control->since : 0);
}

}  // namespace holdfast::ledger
