// When escrow copies and workloads' snapshots become overdue.
#pragma once

#include <algorithm>
#include <limits>

#include "ledger/governance/custody.h"
#include "ledger/ledger.h"
#include "ledger/modules/workloads.h"

namespace holdfast::ledger {

inline constexpr UnixMillis kNeverDue = std::numeric_limits<UnixMillis>::max();

inline UnixMillis escrow_due(const agreement::Plan& plan, std::string_view party, const Custody::Keyholder& holder) {
  const bool has_copy = holder.stored.entry != 0;
  // The trustee needs no copy, because each backup contains its share. A copy that it has must still be replaced.
  if (!has_copy && party == plan.parties[plan.trustee()].name) return kNeverDue;
  if (!plan.escrow) return kNeverDue;
  return (has_copy ? holder.stored.at : holder.since) + std::chrono::milliseconds(plan.escrow->max_age).count();
}

/// A snapshot has half an interval to finish. A workload that has never run needs none.
inline UnixMillis snapshot_due(const Ledger& ledger, std::string_view name, const Custody::Snapshots& last) {
  const agreement::Workload* const workload = ledger.plan()->find_workload(name);
  const bool has_run = std::ranges::any_of(ledger.workloads().instances(),
                                           [&](const auto& each) { return each.second.workload == name; });
  if (!workload || !workload->snapshots || !has_run) return kNeverDue;
  return std::max(last.since, last.saved.at) + std::chrono::milliseconds(workload->snapshots->every).count() * 3 / 2;
}

}  // namespace holdfast::ledger
