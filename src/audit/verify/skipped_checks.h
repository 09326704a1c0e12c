#pragma once

#include <vector>

#include "audit/verify/verify.h"
#include "ledger/partial.h"

namespace holdfast::verify {

/// The checks that this run skipped because it lacked private parts.
inline std::vector<ledger::PrivateCheck> skipped_checks(const Report& report) {
  if (!report.partial) return {};
  std::vector<ledger::PrivateCheck> out(ledger::kPrivateChecks.begin(), ledger::kPrivateChecks.end());
  if (report.kinds.contains("workload.started")) {
    out.push_back({"workloads", "the byte limits of the workloads' destinations"});
  }
  return out;
}

}  // namespace holdfast::verify
