#pragma once

#include "audit/report/report.h"
#include "audit/verify/case_builder_test.h"

namespace holdfast::report {

/// The options for a report on a history of tests/cases/evidence, after the lines of a case in `changes`.
inline Options workload_history(const std::string& source_dir, const verify::TemporaryDirectory& dir,
                                const std::string& changes = "", const std::string& history = "workloads") {
  Options out;
  out.verify = verify::Case(source_dir + "/tests/cases/evidence", "history: " + history + "\npasses\n" + changes)
                   .write(dir / "");
  return out;
}

}  // namespace holdfast::report
