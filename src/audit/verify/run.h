#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "audit/verify/auditor.h"

namespace holdfast::verify {

inline constexpr std::size_t kCheckpointBytesMax = 64U << 10;

/// A run, from the first fetch to the verdict.
struct Run {
  const Options& options;
  Source& source;
  Report report;
  std::optional<Memory> memory;
  std::vector<std::pair<std::string, std::string>> remembered;  // place and checkpoint note that this log must continue
  std::vector<std::pair<std::string, std::string>> others;      // holder and checkpoint note
  std::string note;
  VerifierKey key;
  bool forgotten = false;              // what the state file saw last
  std::vector<VerifierKey> keys{};     // that the log has had, ending with `key`
  std::vector<agreement::Gap> gaps{};  // that the log claims, and the state file does not know
  bool crosses_gap = false;            // the state file saw entries that one of these has lost

  /// Answers false when the run ends here, with its verdict in the report.
  Result<bool> open();
  /// The next two steps, with the state file's resumption between them and its update after them.
  Result<void> audit();
  /// Checks that the log extends `remembered` and `others`.
  Result<void> check_history(Auditor& auditor);
  /// Checks the entries that `auditor` has not seen, the root and the cosignatures.
  Result<void> check_entries(Auditor& auditor);

 private:
  Result<void> forget(const std::string& place);
  void follow_lineage();
  Result<void> hold_to_state(Auditor& auditor);
  Memory next_memory(const Auditor& auditor) const;
  bool give_up(const Error& error, Verdict verdict, std::optional<std::uint64_t> index = {}) {
    report.verdict = verdict;
    report.examined = false;
    report.findings_total = 1;
    report.findings.push_back(
        {std::string(error.slug), index, error.where.empty() ? error.what : error.where + ": " + error.what});
    return false;
  }
};

}  // namespace holdfast::verify
