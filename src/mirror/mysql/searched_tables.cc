// What the search for residue reads.
#include <fmt/format.h>

#include "mirror/mysql/engine.h"

namespace holdfast::mirror::mysql {
namespace {

/// It stands for the tables that the user cannot even list. No table has an empty name.
constexpr const char* kHiddenTables = "";

/// MariaDB keeps every earlier version of such a table's rows, also after a deletion.
Result<bool> keeps_history(Connection& source, const std::string& table) {
  HF_TRY(const auto rows, source.query("SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE() "
                                       "AND table_name = $1 AND table_type = 'SYSTEM VERSIONED'",
                                       {table}));
  return !rows.empty();
}

Result<std::vector<SearchedColumn>> columns_where(Connection& source, const std::string& table,
                                                  bool (*is_wanted)(const Column&, const SearchedColumn&)) {
  HF_TRY(const auto columns, read_columns(source, table));
  HF_TRY(const bool has_history, keeps_history(source, table));
  std::vector<SearchedColumn> out;
  for (const auto& [column, searched] : columns) {
    if (!is_wanted(column, searched)) continue;
    out.push_back(searched);
    if (has_history) out.back().from += " FOR SYSTEM_TIME ALL";
  }
  return out;
}

}  // namespace

Result<void> MysqlEngine::prepare_search(Connection& source) const { return source.set_read_only(); }

Result<std::vector<std::string>> MysqlEngine::searched_tables(Connection& source) const {
  HF_TRY(auto out, list_base_tables(source));
  HF_TRY(const bool is_complete, sees_all_tables(source));
  if (!is_complete) out.emplace_back(kHiddenTables);
  return out;
}

std::string MysqlEngine::searched_name(const Connection& source, const Table& table) const {
  return bare_name(source, table);
}

Result<std::vector<SearchedColumn>> MysqlEngine::text_columns(Connection& source, const std::string& table) const {
  if (table == kHiddenTables) return std::vector<SearchedColumn>{{"", "tables that this user cannot list", "", false}};
  return columns_where(source, table, [](const Column& column, const SearchedColumn& searched) {
    return searched.has_bytes || column.is_text() || column.type == "json";
  });
}

Result<std::vector<SearchedColumn>> MysqlEngine::id_columns(Connection& source, const std::string& table) const {
  return columns_where(source, table, [](const Column& column, const SearchedColumn& searched) {
    return searched.is_integer || searched.is_uuid || column.is_text() || column.type.starts_with("decimal");
  });
}

Result<void> MysqlEngine::scan(Connection& source, const std::string& name, std::span<const SearchedColumn> columns,
                               const std::function<void(std::span<const Cell>)>& take) const {
  constexpr std::size_t kRangeRows = 8192;
  HF_TRY(const Table table, read_table(source, name));
  std::string list;
  for (const SearchedColumn& column : columns) list += (list.empty() ? "" : ", ") + quote_identifier(column.name);
  KeyRange range;
  do {
    if (!table.key.empty()) {
      HF_TRY(range, next_range(source, table, range.upper, kRangeRows));
    }
    const Selection rows = select_range(table, range);
    HF_CHECK(source.stream(fmt::format("SELECT {} FROM {} t WHERE {}", list, columns.front().from, rows.where),
                           rows.parameters, [&](std::span<Cell> cells) { return take(cells), Result<void>(); }));
  } while (!range.upper.empty());
  return {};
}

}  // namespace holdfast::mirror::mysql
