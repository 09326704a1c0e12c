#pragma once

#include <CLI/App.hpp>
#include <string>

#include "base/note.h"
#include "base/result.h"
#include "cli/frame/client.h"
#include "audit/log_copy/evidence.h"

namespace holdfast::cli {

/// A verifier key: the text itself, or a file with it.
Result<VerifierKey> read_verifier_key(const std::string& text_or_path);

/// Where a command reads a log.
struct EvidenceOptions {
  std::string log;  ///< URL or folder; empty: of the server of the working directory
  std::string dir, ca;
  std::string log_key;  ///< a file or the key itself; empty: the working directory's, if `log` is
  ClientOptions auditor;
};
/// --log, --dir, --ca.
void add_evidence_options(CLI::App& command, EvidenceOptions& options);
/// --log-key, where it is not required.
void add_log_key_option(CLI::App& command, EvidenceOptions& options);

using log_copy::Evidence;
/// Finds the log and its key. Errors: as Evidence::read.
Result<Evidence> open_evidence(const EvidenceOptions& options);

}  // namespace holdfast::cli
