// The SQL with which the import reads a collection's records.
#pragma once

#include <span>
#include <string>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

/// The table's name as SQL writes it.
std::string sql_name(const SourceTable& table);

/// True if the table's columns can be imported as they are, with no join, filter or computed id.
bool is_plain_table(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                    std::span<const ProposedField> fields);

/// A SELECT whose columns are "subject", the key and `fields`.
std::string import_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                         std::span<const ProposedField> fields);

/// The variables to set before import_query's command, with a space after them. They are needed if an id or key is
/// built from the text of a value that the session's settings print in several ways.
std::string query_environment(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                              std::span<const ProposedField> fields);

}  // namespace holdfast::importer::draft
