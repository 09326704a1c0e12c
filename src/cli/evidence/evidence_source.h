#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/frame/client.h"
#include "cli/frame/progress.h"
#include "audit/verify/verify.h"

namespace holdfast::cli {

/// A log to be checked, and with whose keys: what verify and report have in common.
struct EvidenceSource {
  std::string log, log_key, ca;
  std::vector<std::string> parties;
  unsigned threads = 0;
  bool keeps_state = false;
  ClientOptions auditor;
};
/// LOG, --party, --log-key, --ca, --threads, and the options of an auditor.
void add_evidence_source(CLI::App& command, EvidenceSource& source);
/// The same without LOG, for a command that reads a log only at times.
void add_evidence_keys(CLI::App& command, EvidenceSource& source);
/// The options of an auditor, with --dir.
void add_evidence_auditor(CLI::App& command, EvidenceSource& source);
/// Reads the keys.
Result<verify::Options> to_verify(const EvidenceSource& source);

/// For verify::Options::progress: a bar in `bar`, made when there is something to show. Borrows `bar`.
std::function<void(const verify::Progress&)> showing(std::unique_ptr<Progress>& bar, std::string what);

/// {"profile":{"email":"token"}} as "profile: email token".
std::string gives_text(const std::string& gives);

/// The line with which `verify` and `report` point out a start from a backup.
std::string restore_caveat(std::uint64_t entry, UnixMillis at);

}  // namespace holdfast::cli
