// Finds the links of a database without foreign keys, by combining names, types, indexes and values.
#pragma once

#include "importer/draft/link_evidence.h"
#include "importer/draft/people.h"

namespace holdfast::importer::draft {

/// The first word of at least half of the table's columns, such as "st" in "st_id" and "st_user". It may be empty.
std::string column_prefix(const SourceTable& table);
/// The column's name without that prefix.
Words bare_words(const SourceTable& table, std::size_t column);

/// Links columns such as "st_user" and "queue" to the tables that they name, if their values fit.
void link_by_bare_names(Source& source, const TableIndex& index);

/// Links columns such as "post_author", if their values fit only one table of people or of their identities. It then
/// compares each guess that no name supports with the other tables that fit, and drops it if one of them fits better.
/// A column that stays in doubt gets `candidates`.
void weigh_links_to_people(Source& source, const std::vector<PersonTable>& people);

/// Sets `names_people` for the columns whose sampled texts have a person's user name or e-mail address.
void find_peoples_values(Source& source, const std::vector<PersonTable>& people);

/// "users.id (2 of 3 sampled values) or persona.id (3 of 3 sampled values)"
std::string describe_candidates(const SourceColumn& column);

}  // namespace holdfast::importer::draft
