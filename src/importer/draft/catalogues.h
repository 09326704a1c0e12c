// Reads the tables, columns and keys of a database. This is the only step of a draft that each engine does by itself.
#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "base/result.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

using sql::Row;

inline constexpr std::size_t kTablesMax = 5000;

/// It begins a read-only transaction. A partitioned table stands for its partitions.
Result<void> read_postgres_tables(postgres::Connection& connection, const std::vector<std::string>& schemas,
                                  Source& source);
Result<void> read_mysql_tables(sql::Connection& connection, Source& source);

inline std::string text_at(const Row& row, std::size_t at) { return row.at(at).value_or(""); }

/// The columns that `rows` name in that cell. Nothing if the table lacks one.
inline std::optional<Columns> columns_in(const SourceTable& table, std::span<const Row> rows, std::size_t cell) {
  Columns out;
  for (const Row& row : rows) {
    const auto found = std::ranges::find(table.columns, text_at(row, cell), &SourceColumn::name);
    if (found == table.columns.end()) return std::nullopt;
    out.push_back(static_cast<std::size_t>(found - table.columns.begin()));
  }
  return out;
}

/// Calls `take` for each run of rows with the same first value.
template <class Take>
void for_each_group(std::span<const Row> rows, const Take& take) {
  while (!rows.empty()) {
    const auto end = std::ranges::find_if(rows, [&](const Row& row) { return row.front() != rows.front().front(); });
    const auto size = static_cast<std::size_t>(end - rows.begin());
    take(rows.first(size));
    rows = rows.subspan(size);
  }
}

}  // namespace holdfast::importer::draft
