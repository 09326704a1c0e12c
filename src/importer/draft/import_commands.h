#pragma once

#include <span>
#include <string>
#include <vector>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

struct ImportCommands {
  /// Shell commands, in the order in which they must run: a reference needs a person who is stored already.
  std::vector<std::string> lines;
  bool uses_zone = false;
  /// Columns, as TABLE.COLUMN, that get the zone although their name says UTC or GMT.
  std::vector<std::string> named_utc;
};

/// `caller` are the options that name the depositor. `zone` is that of times without one.
ImportCommands import_commands(const Source& source, const Proposal& proposal, const std::vector<std::string>& caller,
                               const std::string& zone);

/// The options with which the import reads these fields of a file, such as --encoding and --date-format.
std::vector<std::string> format_options(const SourceTable& table, std::span<const ProposedField> fields,
                                        const std::string& zone);

}  // namespace holdfast::importer::draft
