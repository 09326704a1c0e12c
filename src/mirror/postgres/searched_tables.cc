// What the search for residue reads.
#include <fmt/format.h>

#include "base/plain.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// Partitions are read one by one, so that each lock is short. A grant on the root does not extend to them, so the root
/// is read instead if the role has only that.
constexpr const char* kResidueTables = R"(
  WITH leaves AS (
    SELECT c.oid, c.relkind, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root,
           has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
             AND NOT row_security_active(c.oid) AS is_readable
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'm', 'f') AND c.relispopulated AND n.nspname !~ '^(pg_|information_schema$)')
  SELECT DISTINCT CASE WHEN bool_and(is_readable) OVER tree OR bool_or(relkind = 'f') OVER tree
                            OR NOT has_any_column_privilege(root, 'SELECT') THEN oid ELSE root END
  FROM leaves WINDOW tree AS (PARTITION BY root) ORDER BY 1)";

/// For each column with text, bytes or an array of long ids: what to select from, the table to report, the column,
/// whether the role can read it, and whether it has bytes.
constexpr const char* kResidueColumns = R"(
  WITH RECURSIVE types(attnum, attname, type) AS (
    SELECT attnum, attname, atttypid FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
    UNION
    SELECT attnum, attname, (SELECT greatest(typbasetype, typelem) FROM pg_type WHERE oid = type) FROM types
    WHERE type <> 0)
  SELECT DISTINCT concat(CASE WHEN c.relkind <> 'p' THEN 'ONLY ' END, c.oid::regclass),
         coalesce(pg_partition_root(c.oid), c.oid::regclass), attname,
         c.relkind <> 'f' AND has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, attnum, 'SELECT') AND NOT row_security_active(c.oid),
         t.typname = 'bytea'
  FROM types JOIN pg_type t ON t.oid = type, pg_class c
  WHERE c.oid = $1 AND c.relispopulated
    AND (t.typcategory IN ('S', 'C')
         OR t.typname IN ('json', 'jsonb', 'xml', 'hstore', 'tsvector', 'bytea', '_uuid', '_int8', '_numeric')))";

/// The same for each column that can hold an id, but with whether it is a number, the table that it references,
/// whether it is the primary key, whether it is a UUID, and whether it ignores case.
constexpr const char* kIdColumns = R"(
  SELECT concat(CASE WHEN c.relkind <> 'p' THEN 'ONLY ' END, c.oid::regclass),
         coalesce(pg_partition_root(c.oid), c.oid::regclass), attname,
         c.relkind <> 'f' AND has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, attnum, 'SELECT') AND NOT row_security_active(c.oid),
         t.typname IN ('int2', 'int4', 'int8'),
         (SELECT min(coalesce(pg_partition_root(confrelid), confrelid::regclass)::text) FROM pg_constraint
          WHERE contype = 'f' AND conrelid = c.oid AND conkey = ARRAY[attnum]),
         EXISTS (SELECT FROM pg_constraint WHERE contype = 'p' AND conrelid = c.oid AND conkey = ARRAY[attnum]),
         t.typname = 'uuid', t.typname = 'citext'
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
       JOIN pg_type d ON d.oid = atttypid JOIN pg_type t ON t.oid = coalesce(nullif(d.typbasetype, 0), d.oid)
  WHERE c.oid = $1 AND c.relispopulated
    AND (t.typcategory = 'S' OR t.typname IN ('int2', 'int4', 'int8', 'numeric', 'uuid')))";

/// The search path makes every table's name qualified. Text in SQL_ASCII is sent unchecked only to a client of that
/// encoding.
constexpr const char* kResidueSettings = R"(
  SET default_transaction_read_only = on; SET search_path = pg_catalog; SET max_parallel_workers_per_gather = 0;
  SET bytea_output = hex;
  SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE current_setting('server_encoding') = 'SQL_ASCII')";

SearchedColumn searched_column(const Row& row) {
  return {row[0].value_or(""), row[1].value_or(""), row[2].value_or(""),
          row[3] ? std::optional(is_true(row[3])) : std::nullopt};
}

}  // namespace

Result<void> PostgresEngine::prepare_search(Connection& source) const {
  HF_CHECK(source.postgres().run_script(kResidueSettings));
  return {};
}

Result<std::vector<std::string>> PostgresEngine::searched_tables(Connection& source) const {
  HF_TRY(const auto rows, source.query(kResidueTables));
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const Row& row : rows) out.push_back(row[0].value_or("0"));
  return out;
}

std::string PostgresEngine::searched_name(const Connection& /*source*/, const Table& table) const {
  return std::to_string(table.oid);
}

Result<std::vector<SearchedColumn>> PostgresEngine::text_columns(Connection& source, const std::string& table) const {
  HF_TRY(const auto rows, source.query(kResidueColumns, {table}));
  std::vector<SearchedColumn> out;
  for (const Row& row : rows) out.emplace_back(searched_column(row)).has_bytes = is_true(row[4]);
  return out;
}

Result<std::vector<SearchedColumn>> PostgresEngine::id_columns(Connection& source, const std::string& table) const {
  HF_TRY(const auto rows, source.query(kIdColumns, {table}));
  std::vector<SearchedColumn> out;
  for (const Row& row : rows) {
    SearchedColumn& column = out.emplace_back(searched_column(row));
    column.is_integer = is_true(row[4]);
    column.target = row[5].value_or("");
    column.is_primary_key = is_true(row[6]);
    column.is_uuid = is_true(row[7]);
    column.is_inexact = is_true(row[8]);
  }
  return out;
}

Result<void> PostgresEngine::scan(Connection& source, const std::string&, std::span<const SearchedColumn> columns,
                                  const std::function<void(std::span<const Cell>)>& take) const {
  std::string list;
  for (const SearchedColumn& column : columns) list += (list.empty() ? "" : ", ") + quote_identifier(column.name);
  std::vector<Cell> cells;
  bool is_understood = true;
  const auto on_line = [&](char* line, std::size_t size) {
    is_understood = importer::postgres::split_copy_line({line, size}, cells) && cells.size() == columns.size();
    if (is_understood) take(cells);
    return is_understood;
  };
  HF_CHECK(source.postgres().copy(fmt::format("SELECT {} FROM {}", list, columns.front().from), on_line));
  if (is_understood) return {};
  return fail(Code::corrupt, "mirror.residue", to_plain(columns.front().table),
              "PostgreSQL sent a malformed row, so this table was not searched");
}

}  // namespace holdfast::mirror
