// Reads the keys of changed rows from the binary log ("MariaDB Replication Protocol", and "Binlog Event" in MySQL's
// source documentation). It skips other columns by their length.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::importer::mysql {

struct RowChange {
  std::uint32_t table = 0;
  std::vector<std::string> before, after;  ///< the key as a query prints it; empty if there is no such row
};

class BinlogReader {
 public:
  struct KeyColumn {
    std::size_t position = 0;
    bool is_unsigned = false;
    bool is_readable = false;  ///< it is an integer or a text
  };
  struct Table {
    std::uint32_t number = 0;  ///< for RowChange
    std::size_t columns = 0;
    std::vector<KeyColumn> key;
  };
  struct Outcome {
    bool is_understood = true;  ///< false if the event may have changed rows that it has not named
    bool ends_transaction = false;
  };

  /// It ignores other databases and tables.
  BinlogReader(std::string database, std::map<std::string, Table> tables, bool has_checksums)
      : database_(std::move(database)), tables_(std::move(tables)), has_checksums_(has_checksums) {}

  Outcome read(std::string_view event, std::vector<RowChange>& out);

  struct ColumnFormat {
    std::uint8_t type = 0;
    std::uint16_t metadata = 0;
  };

 private:
  struct MappedTable {
    std::string name;
    std::vector<ColumnFormat> columns;
  };
  bool read_table_map(std::string_view body);
  bool read_rows(std::uint8_t type, std::string_view body, std::vector<RowChange>& out) const;

  std::string database_;
  std::map<std::string, Table> tables_;
  bool has_checksums_;
  std::map<std::uint64_t, MappedTable> mapped_;  ///< by the id that the present transaction uses
};

}  // namespace holdfast::importer::mysql
