#include "importer/draft/sql_text.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

/// The key words that cannot name a table or column without quotes (PostgreSQL manual, appendix C).
constexpr std::string_view kReservedByPostgres =
    "all analyse analyze and any array as asc asymmetric authorization binary both case cast check collate collation "
    "column concurrently constraint create cross current_catalog current_date current_role current_schema current_time "
    "current_timestamp current_user default deferrable desc distinct do else end except false fetch for foreign freeze "
    "from full grant group having ilike in initially inner intersect into is isnull join lateral leading left like "
    "limit localtime localtimestamp natural not notnull null offset on only or order outer overlaps placing primary "
    "references returning right select session_user similar some symmetric system_user table tablesample then to "
    "trailing true union unique user using variadic verbose when where window with";

/// The same for MySQL and MariaDB together. A test compares it with what the servers refuse.
constexpr std::string_view kReservedByMysql =
    "accessible add all alter analyze and as asc asensitive before between bigint binary blob both by call cascade "
    "case change char character check collate column condition constraint continue conversion convert create cross "
    "cube cume_dist current_date current_role current_time current_timestamp current_user cursor database databases "
    "day_hour day_microsecond day_minute day_second dec decimal declare default delayed delete delete_domain_id "
    "dense_rank desc describe deterministic distinct distinctrow div do_domain_ids double drop dual each else elseif "
    "empty enclosed escaped except exists exit explain external false fetch first_value float float4 float8 for force "
    "foreign from fulltext function generated get grant group grouping groups having high_priority hour_microsecond "
    "hour_minute hour_second if ignore ignore_domain_ids in index infile inner inout insensitive insert int int1 int2 "
    "int3 int4 int8 integer intersect interval into io_after_gtids io_before_gtids is iterate join json_table key "
    "keys kill lag last_value lateral lead leading leave left library like limit linear lines load localtime "
    "localtimestamp lock long longblob longtext loop low_priority manual master_demote_to_replica "
    "master_demote_to_slave master_ssl_verify_server_cert match maxvalue mediumblob mediumint mediumtext middleint "
    "minute_microsecond minute_second mod modifies natural no_write_to_binlog not nth_value ntile null numeric of "
    "offset on optimize optimizer_costs option optionally or order out outer outfile over page_checksum parallel "
    "parse_vcol_expr partition percent_rank portion precision primary procedure purge qualify range rank read "
    "read_write reads real recursive ref_system_id references regexp release rename repeat replace require resignal "
    "restrict return returning revoke right rlike row row_number rows schema schemas second_microsecond select "
    "sensitive separator set sets show signal smallint spatial specific sql sql_after_gtids sql_before_gtids "
    "sql_big_result sql_calc_found_rows sql_small_result sqlexception sqlstate sqlwarning ssl starting "
    "stats_auto_recalc stats_persistent stats_sample_pages stored straight_join system table tablesample terminated "
    "then tinyblob tinyint tinytext to to_date trailing trigger true undo union unique unlock unsigned update usage "
    "use using utc_date utc_time utc_timestamp values varbinary varchar varcharacter varying vector virtual when where "
    "while window with write xor year_month zerofill";

bool is_plain_name(std::string_view name) {
  return !name.empty() && name.front() > '9' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
}

}  // namespace

std::string sql_identifier(Engine engine, std::string_view name) {
  if (engine == Engine::postgres)
    return is_plain_name(name) && !is_listed(name, kReservedByPostgres) ? std::string(name)
                                                                        : postgres::quote_identifier(name);
  // MySQL does not fold a name's case. An underscore can begin the name of a character set, as in _utf8.
  const std::string lower = ascii_lower(name);
  if (is_plain_name(lower) && !name.starts_with('_') && !is_listed(lower, kReservedByMysql)) return std::string(name);
  std::string out = "`";
  for (const char c : name) out.append(c == '`' ? 2 : 1, c);
  return out + '`';
}

std::string sql_name(const SourceTable& table) {
  const std::string name = sql_identifier(table.engine, table.name);
  return table.is_mysql() ? name : sql_identifier(table.engine, table.schema) + "." + name;
}

std::string sql_column(const SourceTable& table, std::size_t column, std::string_view alias) {
  return fmt::format("{}.{}", alias, sql_identifier(table.engine, table.columns[column].name));
}

std::string sql_value(const SourceTable& table, std::size_t column, std::string_view alias) {
  std::string value = sql_column(table, column, alias);
  switch (table.columns[column].bytes) {
    case SourceColumn::Bytes::as_declared:
      return fmt::format("convert({} using utf8mb4)", value);
    case SourceColumn::Bytes::as_utf8:
      return fmt::format("convert(cast({} as binary) using utf8mb4)", value);
    case SourceColumn::Bytes::as_time:
      return fmt::format("cast(convert({} using ascii) as datetime)", value);
    case SourceColumn::Bytes::plain:
      break;
  }
  return value;
}

std::string sql_column_text(const SourceTable& table, std::size_t column, std::string_view alias) {
  const std::string value = sql_column(table, column, alias);
  const std::string& type = table.columns[column].sql_type;
  if (table.columns[column].bytes == SourceColumn::Bytes::as_utf8)
    return sql::as_text(table.engine, sql_value(table, column, alias));
  if (table.is_mysql() && type == "bytea") return fmt::format("lower(hex({}))", value);
  return sql::as_text(table.engine, table.is_mysql() && type == "bit" ? value + " + 0" : value);
}

std::string sql_exact_text(const SourceTable& table, std::size_t column) {
  return sql_column_text(table, column) + (table.is_mysql() ? "" : R"( COLLATE "C")");
}

std::string sql_literal(Engine engine, std::string_view text) {
  std::string out = "'";
  for (const char c : text) out.append(c == '\'' || (c == '\\' && engine == Engine::mysql) ? 2 : 1, c);
  return out + '\'';
}

std::string sql_comparable(const SourceTable& table, std::size_t column, std::string_view alias) {
  return is_listed(table.columns[column].sql_type, "text integer enum bool uuid")
             ? sql_column(table, column, alias)
             : sql_column_text(table, column, alias);
}

std::string sql_equals(const SourceTable& table, const ColumnValue& wanted, std::string_view alias) {
  return sql_comparable(table, wanted.column, alias) + " = " + sql_literal(table.engine, wanted.value);
}

std::string_view sql_matches(const SourceTable& table) { return table.is_mysql() ? "REGEXP" : "~"; }

}  // namespace holdfast::importer::draft
