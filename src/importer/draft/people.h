// Decides which tables list people.
#pragma once

#include <string>
#include <vector>

#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// A table in which each row is a subject. Its primary key is the subject's id.
struct PersonTable {
  std::size_t table = 0;
  std::string reason;
  bool is_staff = false;
  std::string id_prefix{};  ///< keeps its ids apart from those of the other tables
};

/// The names of the columns that identify a person, such as an e-mail address.
std::vector<std::string> identifying_columns(const SourceTable& table);

/// The names of the columns that describe a device, such as an IP address.
std::vector<std::string> device_columns(const SourceTable& table);

/// True if it has an identifying column, or several columns that usually describe a person, such as "name" and "age".
bool has_personal_columns(const SourceTable& table);

/// True if its columns are those of a person or a login, whatever the table is called.
bool describes_persons(const SourceTable& table);
bool has_password(const SourceTable& table);

/// The main table comes first.
std::vector<PersonTable> find_person_tables(const Source& source);

/// True if a row of `table` is the same person as the row that `key` leads to, as a login is with its account.
bool is_same_person(const Source& source, const SourceTable& table, const ForeignKey& key);

}  // namespace holdfast::importer::draft
