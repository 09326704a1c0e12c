// Conditions on rows. An id meets a number only if it is one, and meets a text byte for byte.
#include <fmt/format.h>

#include <algorithm>

#include "importer/mysql/statement.h"
#include "mirror/mysql/engine.h"

namespace holdfast::mirror::mysql {
namespace {

using importer::postgres::TypeKind;

/// Nothing if the value does not fit the column, as after a change of its type.
std::optional<std::string> key_value(const Column& column, std::string_view text, Parameters& parameters) {
  if (is_integer_type(column))
    return importer::mysql::is_integer(text) ? std::optional<std::string>(text) : std::nullopt;
  if (column.type.find("binary") == std::string::npos) return add_parameter(parameters, text);
  const auto bytes = text.starts_with("\\x") ? from_hex(text.substr(2)) : std::nullopt;
  return bytes ? std::optional("X'" + to_hex(*bytes) + "'") : std::nullopt;
}

std::string among(const std::string& sql, const std::vector<std::string>& values) {
  return values.empty() ? "false" : fmt::format("({}) IN ({})", sql, fmt::join(values, ", "));
}

/// A column's character set cannot hold every id, and MySQL refuses the whole comparison for one such id.
Result<void> keep_comparable(Connection& source, const std::string& from, const std::string& id_sql,
                             std::span<const std::string> ids, std::vector<std::string>& out) {
  const Selection rows = engine_of(source).select_by_id(id_sql, false, ids);
  const auto tried = source.query(fmt::format("SELECT 1 FROM {} WHERE {} LIMIT 0", from, rows.where), rows.parameters);
  if (tried) out.insert(out.end(), ids.begin(), ids.end());
  if (!tried && !is_bad_value(tried)) return std::unexpected<Error>(tried.error());
  if (tried || ids.size() == 1) return {};
  HF_CHECK(keep_comparable(source, from, id_sql, ids.first(ids.size() / 2), out));
  return keep_comparable(source, from, id_sql, ids.subspan(ids.size() / 2), out);
}

}  // namespace

Selection MysqlEngine::select_by_key(const Table& table, std::string_view alias,
                                     std::span<const std::string> ids) const {
  // RowSource::read_ids makes the joins only for a selection that has a parameter.
  Selection out{"", {""}};
  std::vector<std::string> rows, values;
  std::vector<Cell> cells;
  for (std::string id : ids) {
    if (!split_copy_line(id, cells) || cells.size() != table.key.size()) continue;
    values.clear();
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (auto value = key_value(table.key[i], cells[i].text, out.parameters)) values.push_back(*std::move(value));
    }
    if (values.size() == cells.size()) rows.push_back(fmt::format("({})", fmt::join(values, ", ")));
  }
  out.where = among(key_columns_sql(table, alias), rows);
  return out;
}

/// MariaDB uses no index for a comparison of rows, such as (a, b) > (1, 2).
std::string MysqlEngine::is_after_sql(const Table& table, std::span<const Cell> key, Parameters& parameters) const {
  std::map<std::uint32_t, std::size_t, std::greater<>> from_last;
  for (std::size_t i = 0; i < key.size(); ++i) from_last[table.key[i].key_position] = i;
  std::string out;
  for (const auto& [position, at] : from_last) {
    const std::string column = "t." + quote_identifier(table.key[at].name);
    const std::string value = key_value(table.key[at], key[at].text, parameters).value_or("NULL");
    out = out.empty() ? fmt::format("({} > {})", column, value)
                      : fmt::format("({0} > {1} OR {0} = {1} AND {2})", column, value, out);
  }
  return out;
}

std::string MysqlEngine::first_rows_sql(std::size_t count) const { return fmt::format("LIMIT {}", count); }

Result<void> MysqlEngine::prefer_key_index(Connection&, bool) const { return {}; }

bool MysqlEngine::needs_short_reads() const { return true; }

std::string MysqlEngine::is_among_sql(std::span<const ValueList> lists, Parameters& parameters) const {
  std::vector<std::string> expressions, rows, values;
  for (const ValueList& list : lists) expressions.push_back(list.sql);
  for (std::size_t row = 0; row < lists.front().values.size(); ++row) {
    values.clear();
    for (const ValueList& list : lists) {
      const std::string& value = list.values[row];
      if (!list.are_integers || importer::mysql::is_integer(value))
        values.push_back(list.are_integers ? value : add_parameter(parameters, value));
    }
    if (values.size() == lists.size()) rows.push_back(fmt::format("({})", fmt::join(values, ", ")));
  }
  return among(fmt::format("{}", fmt::join(expressions, ", ")), rows);
}

/// The first comparison can use an index, and the second is exact.
Selection MysqlEngine::select_by_id(const std::string& id_sql, bool is_integer,
                                    std::span<const std::string> ids) const {
  const ValueList loose{id_sql, {ids.begin(), ids.end()}, is_integer};
  const ValueList exact{as_text(Engine::mysql, id_sql), loose.values};
  Selection out;
  out.where = is_among_sql({&loose, 1}, out.parameters);
  out.where += " AND " + is_among_sql({&exact, 1}, out.parameters);
  return out;
}

std::string MysqlEngine::is_id_sql(const std::string& id_sql) const {
  return fmt::format("({0} = $1 AND CAST({0} AS CHAR) = $1)", id_sql);
}

Result<std::vector<Row>> MysqlEngine::group_by_id(Connection& source, const std::string& from,
                                                  const std::string& id_sql, const Row& ids,
                                                  const std::vector<std::string>& columns) const {
  HF_TRY(const auto types,
         source.describe(fmt::format("SELECT {}, {} FROM {}", id_sql, fmt::join(columns, ", "), from)));
  const bool has_integers = types.at(0).kind == TypeKind::integer;
  std::multimap<std::string, std::size_t> positions;
  std::vector<std::string> given, comparable;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (const auto& id = ids[i]) positions.emplace(given.emplace_back(*id), i);
  }
  if (!has_integers && !given.empty()) HF_CHECK(keep_comparable(source, from, id_sql, given, comparable));
  const Selection rows = select_by_id(id_sql, has_integers, has_integers ? given : comparable);
  std::string list, groups = "1";
  for (std::size_t i = 0; i < columns.size(); ++i) {
    // Under its own collation, a group could stand for several texts.
    list +=
        ", " + (types.at(i + 1).kind == TypeKind::string ? as_text(Engine::mysql, enclosed(columns[i])) : columns[i]);
    groups += fmt::format(", {}", i + 3);
  }
  HF_TRY(const auto found, source.query(fmt::format("SELECT {}, count(*){} FROM {} WHERE {} GROUP BY {}",
                                                    as_text(Engine::mysql, id_sql), list, from, rows.where, groups),
                                        rows.parameters));
  std::vector<Row> out;
  for (const Row& row : found) {
    for (auto [each, end] = positions.equal_range(row[0].value_or("")); each != end; ++each)
      out.emplace_back(row).front() = std::to_string(each->second);
  }
  return out;
}

/// It has 60 bits. MySQL 9.6 has no MD5. QUOTE keeps NULL, and the border between two values, from looking like
/// anything else.
std::string MysqlEngine::hash_sql(std::span<const std::string> values) const {
  std::string list;
  // MySQL's QUOTE refuses bytes that are not UTF-8, whereas every byte is a character of latin1.
  for (const std::string& value : values)
    list += fmt::format(", QUOTE(CONVERT(CAST({} AS BINARY) USING latin1))", value);
  return fmt::format("CAST(CONV(LEFT(SHA2(CONCAT_WS(','{}), 256), 15), 16, 10) AS SIGNED)", list);
}

/// A zero date stands for none. A TIMESTAMP is an instant, which the session prints in UTC.
std::string MysqlEngine::printed_sql(const importer::postgres::SourceColumn& column) const {
  if (column.type_name == "bit") return enclosed(column.sql + " + 0");
  const bool is_instant = column.kind == TypeKind::timestamptz;
  if (!is_instant && column.kind != TypeKind::date && column.kind != TypeKind::timestamp) return column.sql;
  const std::string text = as_text(Engine::mysql, column.sql);
  return fmt::format("CASE WHEN {0} NOT LIKE '0000-00-00%' THEN {0}{1} END", text, is_instant ? " || '+00'" : "");
}

std::string bucket_sql(const Table& table) {
  const Column& first = *std::ranges::find(table.key, 1U, &Column::key_position);
  return is_integer_type(first) ? fmt::format("(t.{} >> 10 & 4095)", quote_identifier(first.name))
                                : fmt::format("(CRC32(t.{}) & 4095)", quote_identifier(first.name));
}

std::string column_for_hash(const Column& column, std::string_view alias) {
  const std::string sql = fmt::format("{}.{}", alias, quote_identifier(column.name));
  // A text that exceeds max_allowed_packet would become NULL.
  const bool is_large = column.type.starts_with("long") || column.type.starts_with("medium") || column.type == "json";
  return is_large && !is_integer_type(column) ? "SHA2(" + sql + ", 256)" : sql;
}

Result<KeyRange> next_range(Connection& source, const Table& table, Row lower, std::size_t rows) {
  KeyRange out{std::move(lower), {}};
  const Selection rest = select_range(table, out);
  HF_TRY(const auto found,
         source.query(fmt::format("SELECT {} FROM {} t WHERE {} ORDER BY {} LIMIT 1 OFFSET {}",
                                  key_columns_sql(table, "t"), table.name, rest.where, key_order_sql(table), rows - 1),
                      rest.parameters));
  if (!found.empty()) out.upper = found.front();
  return out;
}

Selection select_range(const Table& table, const KeyRange& range) {
  Selection out;
  for (const Row* const bound : {&range.lower, &range.upper}) {
    std::vector<Cell> cells;
    for (const auto& value : *bound) cells.push_back({value ? std::string_view(*value) : ""});
    if (cells.empty()) continue;
    out.where += bound == &range.lower ? " AND " : " AND NOT ";
    out.where += engine_of(Engine::mysql).is_after_sql(table, cells, out.parameters);
  }
  return out;
}

}  // namespace holdfast::mirror::mysql
