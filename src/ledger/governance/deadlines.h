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
  if (!workload || !workload->snapshots || !ledger.workloads().has_run(name)) return kNeverDue;
  return std::max(last.since, last.saved.at) + std::chrono::milliseconds(workload->snapshots->every).count() * 3 / 2;
}

/// A test has half an interval to finish, like a snapshot.
inline UnixMillis snapshot_test_due(const agreement::Plan& plan, std::string_view name,
                                    const Custody::Snapshots& last) {
  const agreement::Workload* const workload = plan.find_workload(name);
  if (!workload || !workload->snapshots || last.testable_since == 0) return kNeverDue;
  return std::max(last.testable_since, last.test.logged.at) +
         std::chrono::milliseconds(workload->snapshots->test_every).count() * 3 / 2;
}

/// True if the last good snapshot stays until a newer one replaces it.
inline bool is_last_kept(const agreement::SnapshotTerms& terms, const Custody::Snapshots& last) {
  return terms.keeps_last && last.former_keep_ms == 0;
}

/// For how long the last good snapshot is kept otherwise.
inline UnixMillis snapshot_keep_ms(const agreement::SnapshotTerms& terms, const Custody::Snapshots& last) {
  const UnixMillis keep = std::chrono::milliseconds(terms.keep).count();
  return last.former_keep_ms > 0 ? std::min(keep, last.former_keep_ms) : keep;
}

}  // namespace holdfast::ledger
