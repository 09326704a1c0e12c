// A log's lineage is its signed versions and its orders that declare gaps, oldest first. Their signatures alone show
// which key signs the log, so witnesses and verifiers can follow a change without reading any entry.
#pragma once

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::ledger {

class Ledger;

/// The file beside a log's checkpoint that lists the paths of these documents, one on each line.
inline constexpr std::string_view kLineagePath = "lineage";
/// The paths, beginning with version `since`, or with the version in force if that is older.
std::vector<std::string> lineage_paths(const Ledger& ledger, std::uint32_t since = 0);

class Lineage {
 public:
  /// The first document must be a version, and the caller must have its own reason to trust it. Versions that are not
  /// newer than the current one are skipped. Errors: those of check_quorum and check_gap_quorum.
  Result<void> follow(std::string_view document);

  /// The signing terms of the newest version; null before the first.
  const agreement::PlanPtr& plan() const { return plan_; }
  const std::string& document() const { return document_; }
  /// Oldest first. Empty if no version names one.
  const std::vector<VerifierKey>& log_keys() const { return log_keys_; }
  const std::vector<agreement::Gap>& gaps() const { return gaps_; }

 private:
  agreement::PlanPtr plan_;
  std::string document_;
  std::vector<VerifierKey> log_keys_;
  std::vector<agreement::Gap> gaps_;
};

}  // namespace holdfast::ledger
