#pragma once

#include <string>

#include "base/hash.h"
#include "base/result.h"
#include "cli/frame/command.h"
#include "sealed/provenance/statement.h"

namespace holdfast::cli {

inline std::string hex(const Hash& hash) { return to_hex(hash.view()); }

/// A module's statement in its envelope, signed or not.
struct StatementFile {
  sealed::Envelope envelope;
  sealed::ModuleStatement statement;
};
/// Errors: those of read_file, Envelope::parse and parse_statement, with the file as their place.
Result<StatementFile> read_statement_file(const std::string& path);
/// Writes the server's envelope to `path`. If the file has the same statement, its signatures are kept.
/// Errors: invalid "cli.output.statement" if the file has other content; those of write_output.
Result<void> save_shown_statement(const std::string& path, sealed::Envelope envelope);

/// commit-source, open-file and reproduce, of the group `module`.
void add_module_source(CLI::App& group, Session& session);
/// log, of the same.
void add_module_log(CLI::App& group, Session& session);
/// try, of the same.
void add_module_try(CLI::App& group, Session& session);

}  // namespace holdfast::cli
