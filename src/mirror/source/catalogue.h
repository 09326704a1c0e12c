// What the database's catalogue says about the mapped tables. No row event reports a change of it, so the mirror
// polls it.
#pragma once

#include <cstdlib>
#include <map>

#include "mirror/source/mapping.h"

namespace holdfast::mirror {

using importer::postgres::quote_identifier;
using importer::sql::as_text;
using importer::sql::Cell;
using importer::sql::Connection;
using importer::sql::is_true;
using importer::sql::Row;

struct Column {
  std::string name, type;
  std::uint32_t number = 0, type_oid = 0;
  bool is_generated = false;
  std::uint32_t key_position = 0;   ///< in the key's index, from 1
  bool expects_zero_date = false;   ///< it is a date in MySQL that is required or has a zero as its default
  bool has_legacy_charset = false;  ///< in MySQL, such as latin1. Apps have often stored UTF-8 there.
  bool is_text() const { return type.find("text") != std::string::npos || type.find("char") != std::string::npos; }
  bool operator==(const Column&) const = default;
};

struct Table {
  std::uint32_t oid = 0;  ///< 0 if there is no such table; another if it is created again
  std::string name;       ///< with its schema or database, quoted where SQL needs it
  std::string owner;
  std::string obstacle;  ///< why the feed cannot follow it; empty if it can
  /// Changes when rows can come or go without an event: by TRUNCATE, a rewrite, or a change of partitions.
  std::string storage;
  std::string membership;    ///< names its entry in the publication; empty if it has none
  bool is_filtered = false;  ///< that entry has a row filter or a column list
  std::vector<Column> columns, key;
  std::string partitions;  ///< the storage of the table and of each partition: a line each, which begins with the OID
  bool is_view = false;
  Engine engine = Engine::postgres;
  bool is_storage_known = true;  ///< false: `storage` may stay the same through a TRUNCATE

  bool is_followed() const { return obstacle.empty() && !membership.empty() && !is_filtered; }
  bool operator==(const Table&) const = default;
};

/// By their names in the mapping.
using Catalogue = std::map<std::string, Table>;

/// 0 for NULL.
inline std::int64_t to_number(const std::optional<std::string>& text) {
  return text ? std::strtoll(text->c_str(), nullptr, 10) : 0;
}

}  // namespace holdfast::mirror
