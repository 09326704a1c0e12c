// Conditions on rows. A list of values is one parameter, an array.
#include <fmt/format.h>

#include <ranges>

#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// Ids that do not fit the expression's type become NULL, so that a comparison with the rest can use an index.
Result<std::string> typed_ids(importer::postgres::Connection& database, const std::string& probe,
                              std::span<const std::optional<std::string>> ids) {
  std::string array = "{}";
  for (const auto& id : ids) append_to_array(array, id);
  const bool is_in_transaction = database.is_in_transaction();
  if (is_in_transaction) HF_CHECK(database.run_script("SAVEPOINT probe"));
  auto tried = database.query(probe, {array});
  if (is_in_transaction) HF_CHECK(database.run_script("ROLLBACK TO probe; RELEASE probe"));
  if (tried) return array;
  if (!is_bad_value(tried)) return std::unexpected(tried.error());
  if (ids.size() <= 1) return "{NULL}";
  HF_TRY(array, typed_ids(database, probe, ids.first(ids.size() / 2)));
  HF_TRY(const std::string rest, typed_ids(database, probe, ids.subspan(ids.size() / 2)));
  array.back() = ',';
  return array + rest.substr(1);
}

std::string array_of(std::span<const std::string> values) {
  std::string out = "{}";
  for (const std::string& value : values) append_to_array(out, value);
  return out;
}

}  // namespace

Selection PostgresEngine::select_by_key(const Table& table, std::string_view alias,
                                        std::span<const std::string> ids) const {
  const std::vector<Column>& key = table.key;
  Selection out{"", std::vector<std::string>(key.size(), "{}")};
  std::vector<Cell> cells;
  for (std::string id : ids) {
    if (!split_copy_line(id, cells) || cells.size() != key.size()) continue;
    for (std::size_t i = 0; i < key.size(); ++i) append_to_array(out.parameters[i], cells[i].text);
  }
  std::vector<std::string> columns;
  columns.reserve(key.size());
  for (const Column& column : key)
    columns.push_back(fmt::format("pg_catalog.unnest(${}::text[])::{}", columns.size() + 1, column.type));
  const bool is_simple = key.size() == 1 && !key.front().type.ends_with("]");
  out.where = is_simple ? fmt::format("{} = ANY ($1::{}[])", key_columns_sql(table, alias), key.front().type)
                        : fmt::format("({}) IN (SELECT {})", key_columns_sql(table, alias), fmt::join(columns, ", "));
  return out;
}

std::string PostgresEngine::is_after_sql(const Table& table, std::span<const Cell> key, Parameters& parameters) const {
  std::map<std::uint32_t, std::string> values;
  for (std::size_t i = 0; i < key.size(); ++i)
    values[table.key[i].key_position] = add_parameter(parameters, key[i].text) + "::" + table.key[i].type;
  return fmt::format("({}) > ({})", key_order_sql(table), fmt::join(std::views::values(values), ", "));
}

/// The ties are the repetitions of a row by a wrong join, which the caller reports.
std::string PostgresEngine::first_rows_sql(std::size_t count) const {
  return fmt::format("FETCH FIRST {} ROWS WITH TIES", count);
}

/// A sort would write the whole table to the database's disk, and a merge join would start again for each range.
Result<void> PostgresEngine::prefer_key_index(Connection& source, bool prefers) const {
  HF_CHECK(source.postgres().run_script(prefers ? "SET enable_sort = off; SET enable_mergejoin = off"
                                                : "RESET enable_sort; RESET enable_mergejoin"));
  return {};
}

bool PostgresEngine::needs_short_reads() const { return false; }

std::string PostgresEngine::is_among_sql(std::span<const ValueList> lists, Parameters& parameters) const {
  std::vector<std::string> expressions, arrays;
  for (const ValueList& list : lists) {
    expressions.push_back(list.sql);
    arrays.push_back(fmt::format("unnest({}::{}[])", add_parameter(parameters, array_of(list.values)),
                                 list.are_integers ? "bigint" : "text"));
  }
  return fmt::format("({}) IN (SELECT {})", fmt::join(expressions, ", "), fmt::join(arrays, ", "));
}

Selection PostgresEngine::select_by_id(const std::string& id_sql, bool, std::span<const std::string> ids) const {
  return {id_sql + " = ANY ($1)", {array_of(ids)}};
}

std::string PostgresEngine::is_id_sql(const std::string& id_sql) const { return "(" + id_sql + " = $1)"; }

Result<std::vector<Row>> PostgresEngine::group_by_id(Connection& source, const std::string& from,
                                                     const std::string& id_sql, const Row& ids,
                                                     const std::vector<std::string>& columns) const {
  const std::string matching = fmt::format("FROM {} WHERE {} = ANY ($1)", from, id_sql);
  HF_TRY(const std::string array, typed_ids(source.postgres(), "SELECT " + matching + " LIMIT 0", ids));
  std::string names;
  for (std::size_t i = 0; i < columns.size(); ++i) names += fmt::format(", c{}", i);
  return source.query(fmt::format("WITH found (id{0}) AS MATERIALIZED (SELECT {1}, {2} {3}) SELECT n - 1, count(*){0} "
                                  "FROM found JOIN unnest($1) WITH ORDINALITY wanted (id, n) USING (id) GROUP BY n{0}",
                                  names, id_sql, fmt::join(columns, ", "), matching),
                      {array});
}

std::string PostgresEngine::hash_sql(std::span<const std::string> values) const {
  return fmt::format("pg_catalog.hashtextextended({}({})::text, 0)", values.size() > 1 ? "ROW" : "",
                     fmt::join(values, ", "));
}

std::string PostgresEngine::printed_sql(const importer::postgres::SourceColumn& column) const { return column.sql; }

}  // namespace holdfast::mirror
