#include "cli/postgres/source.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

#include "base/near.h"
#include "base/plain.h"
#include "cli/table/column_names.h"

namespace holdfast::cli::postgres {
namespace {

/// The OIDs of built-in types are the same in every release (pg_type.dat).
TypeKind kind_of(std::uint32_t oid, std::string_view category) {
  constexpr std::array<std::pair<std::uint32_t, TypeKind>, 16> kBuiltIn{{
      {16, TypeKind::boolean},
      {17, TypeKind::bytea},
      {20, TypeKind::integer},
      {21, TypeKind::integer},
      {23, TypeKind::integer},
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
          fmt::format("{} has no such table or view{}; it has {}. Name one with --table, or give --query",
                      connection.display(), did_you_mean(name, views), names.empty() ? "none" : list_names(names))};
}

}  // namespace

Result<Source> Source::open(const SourceOptions& options) {
  HF_TRY(Connection connection, Connection::open(options.url));
  Source source(std::move(connection));
  if (options.query.empty()) HF_CHECK(source.find_table(options.table));
  HF_CHECK(source.connection_.begin_snapshot(options.row_security));
  if (options.query.empty()) {
    HF_CHECK(source.lock_table());
  } else {
    const std::string query = options.query.substr(0, options.query.find_last_not_of("; \t\r\n") + 1);
    HF_CHECK(source.connection_.describe(query));  // so that it is one statement, with balanced parentheses
    source.from_ = "(" + query + "\n)";            // it may end in a comment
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
      "AND pg_catalog.has_table_privilege(c.oid, 'SELECT') FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n "
      "ON n.oid = c.relnamespace WHERE c.oid = pg_catalog.to_regclass($1) AND c.relkind IN ('r', 'p', 'v', 'm', 'f')";
  // A shell removes the quotes from "Order Lines", so a name that SQL's rules do not find is also tried as written.
  std::vector<std::string> spellings{name, quote_identifier(name)};
  if (const std::size_t dot = name.find('.'); dot != std::string::npos) {
    spellings.push_back(quote_identifier(name.substr(0, dot)) + "." + quote_identifier(name.substr(dot + 1)));
  }
  for (const std::string& spelling : spellings) {
    const auto found = connection_.query(sql, {spelling});
    if (!found && found.error().code != Code::invalid) return tl::unexpected<Error>(found.error());
    if (!found || found->empty()) continue;
    from_ = found->front()[0].value_or("");
    has_ctid_ = found->front()[1] == "t";
    display_ = to_plain(from_) + " of " + connection_.display();
    return {};
  }
  return tl::unexpected(no_such_table(connection_, name));
}

/// A table that is truncated or rewritten after the snapshot began looks empty (PostgreSQL manual, "Caveats" in
/// "Concurrency Control"). LOCK does not begin the snapshot. It fails for materialised views and for a role with only
/// column privileges.
Result<void> Source::lock_table() {
  HF_CHECK(connection_.query("SAVEPOINT before_lock"));
  const auto locked = connection_.query("LOCK TABLE " + from_ + " IN ACCESS SHARE MODE");
  if (!locked && locked.error().code == Code::unavailable) return tl::unexpected<Error>(locked.error());
  if (!locked) HF_CHECK(connection_.query("ROLLBACK TO before_lock"));
  return {};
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

Result<void> Source::describe() {
  HF_TRY(const auto described, connection_.describe("SELECT * FROM " + from_ + " AS source"));
  if (described.empty()) return fail(Code::invalid, "cli.postgres.query", display_, "it has no columns");
  // Columns are renamed by position, because a query's names can repeat.
  std::vector<std::string> aliases;
  std::vector<std::uint32_t> oids;
  for (const ResultColumn& column : described) {
    aliases.push_back(fmt::format("c{}", aliases.size() + 1));
    oids.push_back(column.type);
  }
  from_ += fmt::format(" AS source({})", fmt::join(aliases, ", "));
  HF_TRY(const auto types, connection_.query("SELECT pg_catalog.format_type(u.id, NULL), t.typcategory FROM "
                                             "pg_catalog.unnest($1::oid[]) WITH ORDINALITY u(id, place) LEFT JOIN "
                                             "pg_catalog.pg_type t ON t.oid = u.id ORDER BY u.place",
                                             {fmt::format("{{{}}}", fmt::join(oids, ","))}));
  for (std::size_t i = 0; i < described.size(); ++i) {
    const Row& type = types.at(i);
    columns_.push_back({described[i].name, aliases[i], type[0].value_or(""), kind_of(oids[i], type[1].value_or(""))});
  }
  return {};
}

Result<std::uint64_t> Source::count() {
  HF_TRY(const auto rows, connection_.query("SELECT pg_catalog.count(*) FROM " + from_));
  return leading_number(rows.at(0)[0].value_or(""));
}

Result<void> Source::read(const std::vector<std::string>& expressions, const OnRow& take) {
  const std::string select =
      fmt::format("SELECT {}{} FROM {}", fmt::join(expressions, ", "), has_ctid_ ? ", ctid" : "", from_);
  std::vector<Cell> cells;
  bool is_well_formed = true;
  HF_CHECK(connection_.copy(select, [&](char* line, std::size_t size) {
    is_well_formed = split_copy_line({line, size}, cells) && cells.size() == expressions.size() + (has_ctid_ ? 1 : 0);
    return is_well_formed &&
           take(std::span(cells).first(expressions.size()), has_ctid_ ? parse_ctid(cells.back().text) : 0);
  }));
  if (is_well_formed) return {};
  return fail(Code::corrupt, "cli.postgres.copy", display_,
              "the server sent a row that is not in COPY's text format; is it PostgreSQL?");
}

}  // namespace holdfast::cli::postgres
