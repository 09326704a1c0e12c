// The SQL with which the import reads a collection's records.
#pragma once

#include <span>
#include <string>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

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

/// The same query in parts, for a mapping file. The ids of a table of people are without their prefix.
struct MirrorQuery {
  struct Join {
    std::string alias, table, on;
  };
  std::string table, subject, key;
  std::vector<Join> joins;
  std::vector<std::string> fields;
};
MirrorQuery mirror_query(const Source& source, const Proposal& proposal, const ProposedCollection& collection);

/// A condition on the rows `t` of `table`: that `path` leads to the person whose id is $1.
std::string person_condition(const Source& source, const Proposal& proposal, std::size_t table, const Path& path);

/// The same rows as the clauses of a statement that changes them.
struct PersonRows {
  std::string from, where;
};
PersonRows person_rows(const Source& source, const Proposal& proposal, std::size_t table, const Path& path);

}  // namespace holdfast::importer::draft
