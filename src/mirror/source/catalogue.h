// What PostgreSQL's catalogue says about the mapped tables. No row event reports a change of it, so the mirror polls
// it.
#pragma once

#include <map>

#include "importer/postgres/connection.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

using importer::postgres::Cell;
using importer::postgres::Connection;
using importer::postgres::quote_identifier;

struct Column {
  std::string name, type;
  std::uint32_t number = 0, type_oid = 0;
  bool is_generated = false;
  std::uint32_t key_position = 0;  ///< in the key's index, from 1
  bool operator==(const Column&) const = default;
};

struct Table {
  std::uint32_t oid = 0;  ///< 0 if there is no such table
  std::string name;       ///< with its schema, quoted
  std::string owner;
  std::string obstacle;  ///< why replication cannot follow it; empty if it can
  /// Changes when rows can come or go without an event: by TRUNCATE, a rewrite, or a change of partitions.
  std::string storage;
  std::string membership;    ///< names its entry in the publication; empty if it has none
  bool is_filtered = false;  ///< that entry has a row filter or a column list
  std::vector<Column> columns, key;
  std::string partitions;  ///< the storage of the table and of each partition: a line each, which begins with the OID
  bool is_view = false;

  bool is_followed() const { return obstacle.empty() && !membership.empty() && !is_filtered; }
  bool operator==(const Table&) const = default;
};

/// By their names in the mapping.
using Catalogue = std::map<std::string, Table>;
Result<Catalogue> read_catalogue(Connection& source, const Mapping& mapping);

/// Opens a session in which values print in one way, and row-level security cannot hide a row.
Result<Connection> connect_to_source(const Mapping& mapping, const importer::postgres::Parameters& further = {});

/// Adds an item to the text of an array. Start with "{}".
void append_to_array(std::string& array, std::optional<std::string_view> item);
/// 0 for NULL.
std::int64_t to_number(const std::optional<std::string>& text);

}  // namespace holdfast::mirror
