#include "importer/postgres/source.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

#include "base/near.h"
#include "base/plain.h"
#include "disclosure/value.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::postgres {
namespace {

/// The OIDs of built-in types are the same in every release (pg_type.dat).
TypeKind kind_of(std::uint32_t oid, std::string_view category) {
  constexpr std::array<std::pair<std::uint32_t, TypeKind>, 17> kBuiltIn{{
      {16, TypeKind::boolean},
      {17, TypeKind::bytea},
      {20, TypeKind::integer},
      {21, TypeKind::integer},
      {23, TypeKind::integer},
      {26, TypeKind::large_object},
      {114, TypeKind::json},
      {700, TypeKind::floating},
      {701, TypeKind::floating},
      {790, TypeKind::money},
      {1042, TypeKind::padded_string},
      {1082, TypeKind::date},
      {1114, TypeKind::timestamp},
      {1184, TypeKind::timestamptz},
      {1186, TypeKind::interval},
      {1700, TypeKind::numeric},
      {3802, TypeKind::json},
  }};
  for (const auto& [known, kind] : kBuiltIn) {
    if (known == oid) return kind;
  }
  if (category == "A") return TypeKind::array;
  return category == "S" ? TypeKind::string : TypeKind::other;
}

/// to_json writes ISO 8601 under any DateStyle (PostgreSQL manual, "JSON Functions and Operators").
std::string fixed_style_sql(const std::string& column, TypeKind kind) {
  const auto iso = [](const std::string& value) {
    return fmt::format("pg_catalog.replace(pg_catalog.to_json({}) #>> '{{}}', 'T', ' ')", value);
  };
  if (kind == TypeKind::date || kind == TypeKind::timestamp) return iso(column);
  if (kind == TypeKind::bytea) return fmt::format(R"((E'\\x' || pg_catalog.encode({}, 'hex')))", column);
  if (kind != TypeKind::timestamptz) return column;
  return fmt::format("CASE WHEN pg_catalog.isfinite({0}) THEN {1} || '+00' ELSE {0}::text END", column,
                     iso(column + " AT TIME ZONE 'UTC'"));
}

/// For each type: its name, its category, and whether it is an array of oid or of a domain over oid.
constexpr const char* kTypesQuery = R"(
  WITH RECURSIVE oids(type) AS (
    SELECT 26::oid UNION SELECT d.oid FROM pg_catalog.pg_type d JOIN oids ON d.typbasetype = oids.type)
  SELECT pg_catalog.format_type(u.id, NULL), t.typcategory, t.typelem IN (TABLE oids)
  FROM pg_catalog.unnest($1::oid[]) WITH ORDINALITY u(id, place) LEFT JOIN pg_catalog.pg_type t ON t.oid = u.id
  ORDER BY u.place)";

/// The session holds a lock on every table that it has read, also through a view or a function. pg_class shows the
/// snapshot's state, and the two functions show the present one.
constexpr const char* kRewrittenQuery = R"(
  SELECT o.identity
  FROM pg_catalog.pg_locks l
       CROSS JOIN LATERAL pg_catalog.pg_identify_object('pg_catalog.pg_class'::regclass, l.relation, 0) o
       LEFT JOIN pg_catalog.pg_class c ON c.oid = l.relation
  WHERE l.pid = pg_catalog.pg_backend_pid() AND l.locktype = 'relation' AND o.type IN ('table', 'materialized view')
    AND (c.oid IS NULL OR pg_catalog.quote_ident(c.relname) <> o.name
         OR c.relfilenode NOT IN (0, pg_catalog.pg_relation_filenode(l.relation)))
  LIMIT 1)";

std::uint64_t leading_number(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// From "(page,item)".
std::uint64_t parse_ctid(std::string_view text) {
  const std::size_t comma = text.find(',');
  if (comma == std::string_view::npos) return 0;
  return leading_number(text.substr(1)) << 16 | leading_number(text.substr(comma + 1));
}

Error no_such_table(Connection& connection, const std::string& name) {
  const auto tables = connection.query(
      "SELECT c.oid::regclass FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace "
      "WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT c.relispartition AND n.nspname !~ '^pg_' "
      "AND n.nspname <> 'information_schema' ORDER BY n.nspname, c.relname");
  if (!tables) return tables.error();
  std::vector<std::string> names;
  for (const Row& row : *tables) names.push_back(to_plain(row[0].value_or("")));
  const std::vector<std::string_view> views(names.begin(), names.end());
  return {Code::not_found, "cli.postgres.table", to_plain(name),
          fmt::format("{} has no such table or view; it has {}. Name one with --table, or give --query{}",
                      connection.display(), names.empty() ? "none" : list_names(names), did_you_mean(name, views))};
}

}  // namespace

std::string large_object_sql(const std::string& column) {
  return fmt::format(
      "CASE WHEN {0} IS NULL THEN NULL WHEN (SELECT true FROM pg_catalog.pg_largeobject_metadata known WHERE "
      "known.oid = {0}) THEN pg_catalog.encode(pg_catalog.lo_get({0}, 0, {1}), 'hex') ELSE '{2}' END",
      column, disclosure::kValueBytesMax + 1, kNoLargeObject);
}

Result<Source> Source::open(const SourceOptions& options) {
  HF_TRY(Connection connection, Connection::open(options.url));
  Source source(std::move(connection));
  if (options.query.empty()) HF_CHECK(source.find_table(options.table));
  // A policy is an expression, like those of a view.
  if (options.row_security == RowSecurity::apply) source.styles_ = Styles::of_role;
  HF_CHECK(source.connection_.begin_snapshot(options.row_security, source.styles_));
  if (options.query.empty()) {
    HF_CHECK(source.lock_table());
  } else {
    const std::string query = options.query.substr(0, options.query.find_last_not_of("; \t\r\n") + 1);
    // On its own first, so that it is one statement with balanced parentheses.
    HF_TRY(const auto columns, source.connection_.describe(query));
    if (columns.empty())
      return fail(Code::invalid, "cli.postgres.query", "--query", "it returns no columns; give a SELECT");
    source.from_ = "(" + query + "\n)";  // it may end in a comment
    source.display_ = "the query on " + source.connection_.display();
  }
  HF_CHECK(source.identify());
  HF_CHECK(source.describe());
  return source;
}

Result<void> Source::find_table(const std::string& name) {
  // A ctid is unique only within one table, and reading it needs the privilege on the whole table.
  const std::string sql =
      "SELECT pg_catalog.format('%I.%I', n.nspname, c.relname), c.relkind IN ('r', 'm') AND NOT c.relhassubclass "
      "AND pg_catalog.has_table_privilege(c.oid, 'SELECT'), c.relkind IN ('r', 'p', 'm') "
      "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n "
      "ON n.oid = c.relnamespace WHERE c.oid = pg_catalog.to_regclass($1) AND c.relkind IN ('r', 'p', 'v', 'm', 'f')";
  // A shell removes the quotes from "Order Lines", so a name that SQL's rules do not find is also tried as written.
  std::vector<std::string> spellings{name, quote_identifier(name)};
  if (const std::size_t dot = name.find('.'); dot != std::string::npos) {
    spellings.push_back(quote_identifier(name.substr(0, dot)) + "." + quote_identifier(name.substr(dot + 1)));
  }
  for (const std::string& spelling : spellings) {
    const auto found = connection_.query(sql, {spelling});
    if (!found && found.error().code != Code::invalid) return std::unexpected<Error>(found.error());
    if (!found || found->empty()) continue;
    from_ = found->front()[0].value_or("");
    has_ctid_ = found->front()[1] == "t";
    if (found->front()[2] == "t") styles_ = Styles::fixed;  // stored rows are the same under any settings
    display_ = to_plain(from_) + " of " + connection_.display();
    return {};
  }
  return std::unexpected(no_such_table(connection_, name));
}

/// A table that is truncated or rewritten after the snapshot began looks empty (PostgreSQL manual, "Caveats" in
/// "Concurrency Control"). LOCK does not begin the snapshot. It fails for materialised views and for a role with only
/// column privileges, which check_not_rewritten covers.
Result<void> Source::lock_table() {
  HF_CHECK(connection_.query("SAVEPOINT before_lock"));
  const auto locked = connection_.query("LOCK TABLE " + from_ + " IN ACCESS SHARE MODE");
  if (!locked && locked.error().code == Code::unavailable) return std::unexpected<Error>(locked.error());
  if (!locked) HF_CHECK(connection_.query("ROLLBACK TO before_lock"));
  return {};
}

Result<void> Source::check_not_rewritten() {
  HF_TRY(const auto tables, connection_.query(kRewrittenQuery));
  if (tables.empty()) return {};
  return fail(Code::unavailable, "cli.postgres.rewritten", to_plain(tables.front()[0].value_or("")),
              "this table was rewritten or replaced during the import, so rows could be missing; import again when the "
              "migration has ended");
}

/// Shards often have the same database and table names. The system identifier differs between them, but not between a
/// primary and its standbys.
Result<void> Source::identify() {
  HF_TRY(const auto allowed,
         connection_.query("SELECT pg_catalog.has_function_privilege('pg_catalog.pg_control_system()', 'EXECUTE')"));
  if (allowed.at(0)[0] == "t") {
    HF_TRY(const auto system, connection_.query("SELECT system_identifier FROM pg_catalog.pg_control_system()"));
    identity_ = system.at(0)[0].value_or("");
  }
  identity_ += " " + quote_identifier(connection_.database()) + " " + from_;
  return {};
}

Result<std::vector<SourceColumn>> describe_columns(Connection& connection, const std::string& select) {
  HF_TRY(const auto described, connection.describe(select));
  std::vector<std::uint32_t> oids;
  oids.reserve(described.size());
  for (const ResultColumn& column : described) oids.push_back(column.type);
  HF_TRY(const auto types, connection.query(kTypesQuery, {fmt::format("{{{}}}", fmt::join(oids, ","))}));
  std::vector<SourceColumn> out;
  for (std::size_t i = 0; i < described.size(); ++i) {
    const Row& type = types.at(i);
    const TypeKind kind = type[2] == "t" ? TypeKind::large_object_array : kind_of(oids[i], type[1].value_or(""));
    out.push_back({described[i].name, "", type[0].value_or(""), kind});
  }
  return out;
}

Result<void> Source::describe() {
  HF_TRY(columns_, describe_columns(connection_, "SELECT * FROM " + from_ + " AS source"));
  if (columns_.empty()) return fail(Code::invalid, "cli.postgres.query", display_, "it has no columns");
  // Columns are renamed by position, because a query's names can repeat.
  std::vector<std::string> aliases;
  for (SourceColumn& column : columns_) {
    column.sql = aliases.emplace_back(fmt::format("c{}", aliases.size() + 1));
    column.printed_sql = styles_ == Styles::fixed ? column.sql : fixed_style_sql(column.sql, column.kind);
  }
  from_ += fmt::format(" AS source({})", fmt::join(aliases, ", "));
  return {};
}

Result<std::uint64_t> Source::count() {
  HF_TRY(const auto rows, connection_.query("SELECT pg_catalog.count(*) FROM " + from_));
  HF_CHECK(check_not_rewritten());
  return leading_number(rows.at(0)[0].value_or(""));
}

Result<bool> Source::are_large_objects(const std::vector<std::string>& numbers) {
  HF_TRY(const auto rows, connection_.query("SELECT pg_catalog.bool_and(EXISTS (SELECT FROM "
                                            "pg_catalog.pg_largeobject_metadata WHERE oid = number)) FROM "
                                            "pg_catalog.unnest($1::oid[]) number",
                                            {fmt::format("{{{}}}", fmt::join(numbers, ","))}));
  return rows.at(0)[0] == "t";
}

Result<void> Source::read(const std::vector<std::string>& expressions, const OnRow& take) {
  const std::string select =
      fmt::format("SELECT {}{} FROM {}", fmt::join(expressions, ", "), has_ctid_ ? ", ctid" : "", from_);
  std::vector<Cell> cells;
  bool is_well_formed = true, goes_on = true;
  HF_CHECK(connection_.copy(select, [&](char* line, std::size_t size) {
    is_well_formed = split_copy_line({line, size}, cells) && cells.size() == expressions.size() + (has_ctid_ ? 1 : 0);
    goes_on = is_well_formed &&
              take(std::span(cells).first(expressions.size()), has_ctid_ ? parse_ctid(cells.back().text) : 0);
    return goes_on;
  }));
  // A function in the select list can read tables that the count did not.
  if (goes_on) return check_not_rewritten();
  if (is_well_formed) return {};
  return fail(Code::corrupt, "cli.postgres.copy", display_,
              "the server sent a row that is not in COPY's text format; is it PostgreSQL?");
}

}  // namespace holdfast::importer::postgres
