#pragma once

#include "audit/report/report.h"
#include "audit/verify/case_builder_test.h"

namespace holdfast::report {

/// The options for a report on tests/cases/evidence/workloads.history, after the lines of a case in `changes`.
inline Options workload_history(const std::string& source_dir, const verify::TemporaryDirectory& dir,
                                const std::string& changes = "") {
  Options out;
  out.verify =
      verify::Case(source_dir + "/tests/cases/evidence", "history: workloads\npasses\n" + changes).write(dir / "");
  return out;
}

}  // namespace holdfast::report
