#include <fmt/format.h>

#include <map>

#include "base/near.h"
#include "base/plain.h"
#include "importer/draft/catalogues.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

constexpr const char* kTablesQuery = R"(
  SELECT c.oid, n.nspname, c.relname, c.relkind,
         has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'), row_security_active(c.oid),
         (SELECT min(inhparent) FROM pg_inherits WHERE inhrelid = c.oid), c.relispartition
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
  ORDER BY n.nspname <> 'public', n.nspname, c.relname)";

/// A domain counts as its base type, through any number of other domains.
constexpr const char* kColumnsQuery = R"(
  WITH RECURSIVE bases(type, base, required) AS (
    SELECT oid, oid, false FROM pg_type WHERE typtype <> 'd'
    UNION ALL
    SELECT d.oid, b.base, d.typnotnull OR b.required FROM pg_type d JOIN bases b ON d.typbasetype = b.type)
  SELECT a.attrelid, a.attname, a.attnotnull OR b.required, format_type(a.atttypid, a.atttypmod), t.typname,
         t.typcategory, e.typcategory, a.attndims > 1,
         t.typname IN ('citext', 'numeric') OR NOT o.collisdeterministic,
         EXISTS (SELECT FROM pg_index i WHERE i.indrelid = a.attrelid AND i.indkey[0] = a.attnum)
  FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid JOIN bases b ON b.type = a.atttypid
       JOIN pg_type t ON t.oid = b.base LEFT JOIN pg_type e ON e.oid = t.typelem
       LEFT JOIN pg_collation o ON o.oid = a.attcollation
  WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND a.attnum > 0 AND NOT a.attisdropped
  ORDER BY a.attrelid, a.attnum)";

/// A partial index, or one on an expression, does not make its columns unique.
constexpr const char* kUniqueKeysQuery = R"(
  SELECT i.indexrelid, i.indrelid, i.indisprimary, a.attname
  FROM pg_index i CROSS JOIN unnest(i.indkey::int2[]) WITH ORDINALITY k(number, place)
       JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k.number
  WHERE i.indisunique AND i.indisvalid AND i.indpred IS NULL AND i.indexprs IS NULL AND k.place <= i.indnkeyatts
  ORDER BY i.indexrelid, k.place)";

constexpr const char* kForeignKeysQuery = R"(
  SELECT c.oid, c.conrelid, c.confrelid, c.confdeltype, c.convalidated, a.attname, f.attname
  FROM pg_constraint c CROSS JOIN unnest(c.conkey, c.confkey) WITH ORDINALITY k(own, other, place)
       JOIN pg_attribute a ON a.attrelid = c.conrelid AND a.attnum = k.own
       JOIN pg_attribute f ON f.attrelid = c.confrelid AND f.attnum = k.other
  WHERE c.contype = 'f' AND c.conparentid = 0
  ORDER BY c.conrelid, c.conkey, c.oid, k.place)";

bool is_true_at(const Row& row, std::size_t at) { return row.at(at) == "t"; }

/// `category` and `element` are values of pg_type.typcategory (PostgreSQL manual, "pg_type").
void set_type(SourceColumn& column, const std::string& name, const std::string& category, const std::string& element,
              bool is_matrix) {
  static const std::map<std::string, FieldType, std::less<>> types{
      {"int2", FieldType::integer},    {"int4", FieldType::integer},     {"int8", FieldType::integer},
      {"numeric", FieldType::decimal}, {"money", FieldType::decimal},    {"float4", FieldType::float_},
      {"float8", FieldType::float_},   {"bool", FieldType::boolean},     {"date", FieldType::date},
      {"timestamp", FieldType::time},  {"timestamptz", FieldType::time}, {"interval", FieldType::duration},
      {"bytea", FieldType::bytes},     {"json", FieldType::json},        {"jsonb", FieldType::json},
      {"hstore", FieldType::json}};
  const auto known = types.find(name);
  if (known != types.end()) column.type = known->second;
  if (category == "C") column.type = FieldType::json;
  if (category == "A")
    column.type = (element == "S" || element == "E") && !is_matrix ? FieldType::text_list : FieldType::json;
  column.sql_type = category == "S"                     ? "text"
                    : category == "E"                   ? "enum"
                    : column.type == FieldType::integer ? "integer"
                                                        : name;
  column.needs_zone = name == "timestamp";
  if (name == "bytea")
    column.type_doubt = "the import rejects a row whose value has over 64 KiB. Larger ones need a field of type file";
  if (name == "tsvector") column.unusable = "it is a search index, made from other columns";
  if (name == "_oid" || name == "_lo") column.unusable = "it is an array of large objects";
  if (name != "oid") return;
  column.type = FieldType::raw_text;
  column.type_reason += ", a large object";
  column.type_doubt =
      "the import reads the large object, and rejects a row whose object has over 64 KiB or does not fit this type";
}

class Catalogue {
 public:
  explicit Catalogue(Source& source) : source_(source) {}

  Result<void> add_tables(const std::vector<Row>& rows, const std::vector<std::string>& schemas) {
    std::vector<std::string> found;
    for (const Row& row : rows) {
      const std::string schema = text_at(row, 1), kind = text_at(row, 3);
      if (std::ranges::count(found, schema) == 0) found.push_back(schema);
      if (row.at(6)) parents_[text_at(row, 0)] = text_at(row, 6);
      if (is_true_at(row, 7) || (!schemas.empty() && std::ranges::count(schemas, schema) == 0)) continue;
      SourceTable table{.name = text_at(row, 2), .schema = schema};
      if (is_true_at(row, 5))
        table.doubts.emplace_back(
            "row-level security hides rows from this role, so the import refuses it. Use another role, or add "
            "--row-security");
      if (!is_true_at(row, 4)) table.unusable = "this role may not read it";
      if (row.at(6))
        table.unusable = "it inherits from another table, whose import includes its rows but not its own columns";
      if (kind != "r" && kind != "p") table.unusable = kind == "f" ? "it is a foreign table" : "it is a view";
      if (!is_plain_line(table.name + schema)) table.unusable = "its name has control characters";
      positions_[text_at(row, 0)] = source_.tables.size();
      source_.tables.push_back(std::move(table));
    }
    for (const std::string& schema : schemas) {
      if (std::ranges::count(found, schema) > 0) continue;
      const std::vector<std::string_view> known(found.begin(), found.end());
      return fail(Code::invalid, "cli.draft.name", "--schema " + schema,
                  fmt::format("no schema with this name has a table{}", did_you_mean(schema, known)));
    }
    if (source_.tables.empty() || source_.tables.size() > kTablesMax) {
      return fail(Code::invalid, "cli.draft.source", source_.name,
                  source_.tables.empty() ? "the database has no tables; name another in the URL"
                                         : "the database has over 5,000 tables; select some with --schema");
    }
    const bool is_single = schemas.size() == 1 || found.size() == 1;
    for (SourceTable& table : source_.tables)
      table.label = to_plain(is_single || table.schema == "public" ? table.name : table.schema + "." + table.name);
    return {};
  }

  void add_column(const Row& row) {
    const auto table = positions_.find(text_at(row, 0));
    if (table == positions_.end()) return;
    SourceColumn column{.name = text_at(row, 1), .type_reason = text_at(row, 3), .required = is_true_at(row, 2)};
    set_type(column, text_at(row, 4), text_at(row, 5), text_at(row, 6), is_true_at(row, 7));
    column.is_inexact = is_true_at(row, 8);
    column.is_indexed = is_true_at(row, 9);
    if (!is_plain_line(column.name)) column.unusable = "its name has control characters";
    source_.tables[table->second].columns.push_back(std::move(column));
  }

  /// `rows` are the columns of one index.
  void add_unique_key(std::span<const Row> rows) {
    const auto table = positions_.find(text_at(rows.front(), 1));
    if (table == positions_.end()) return;
    SourceTable& own = source_.tables[table->second];
    if (auto columns = columns_in(own, rows, 3))
      (is_true_at(rows.front(), 2) ? own.primary_key : own.unique_keys.emplace_back()) = *std::move(columns);
  }

  /// A foreign key that only a partition declares says what the column means in all of them.
  void add_foreign_key(std::span<const Row> rows) {
    const Row& first = rows.front();
    const std::string own = root_of(text_at(first, 1)), other = root_of(text_at(first, 2)), action = text_at(first, 3);
    if (!positions_.contains(own) || !positions_.contains(other)) return;
    SourceTable& table = source_.tables[positions_.at(own)];
    auto columns = columns_in(table, rows, 5), targets = columns_in(source_.tables[positions_.at(other)], rows, 6);
    if (!columns || !targets || std::ranges::count(table.foreign_keys, *columns, &ForeignKey::columns) > 0) return;
    const OnDelete on_delete = action == "c"              ? OnDelete::cascade
                               : is_listed(action, "n d") ? OnDelete::detach
                                                          : OnDelete::refuse;
    table.foreign_keys.push_back({*std::move(columns), positions_.at(other), *std::move(targets), on_delete, true,
                                  is_true_at(first, 4) && own == text_at(first, 1)});
  }

 private:
  std::string root_of(std::string oid) const {
    for (auto parent = parents_.find(oid); parent != parents_.end(); parent = parents_.find(oid)) oid = parent->second;
    return oid;
  }

  Source& source_;
  std::map<std::string, std::size_t> positions_;  ///< in the source, by OID
  std::map<std::string, std::string> parents_;    ///< of partitions and inheriting tables, by OID
};

}  // namespace

Result<void> read_postgres_tables(postgres::Connection& connection, const std::vector<std::string>& schemas,
                                  Source& source) {
  HF_CHECK(connection.begin_snapshot(postgres::RowSecurity::apply));
  // No table or function of the database may stand in for the catalogue's, and a migration's lock must not hang this.
  // The planner overestimates the catalogue's queries, and would compile them for a second.
  HF_CHECK(connection.query(
      "SELECT pg_catalog.set_config('search_path', 'pg_catalog', true), "
      "pg_catalog.set_config('lock_timeout', '30s', true), pg_catalog.set_config('jit', 'off', true)"));
  Catalogue catalogue(source);
  HF_TRY(const std::vector<Row> tables, connection.query(kTablesQuery));
  HF_CHECK(catalogue.add_tables(tables, schemas));
  HF_TRY(const std::vector<Row> columns, connection.query(kColumnsQuery));
  for (const Row& row : columns) catalogue.add_column(row);
  HF_TRY(const std::vector<Row> unique_keys, connection.query(kUniqueKeysQuery));
  for_each_group(unique_keys, [&](std::span<const Row> rows) { catalogue.add_unique_key(rows); });
  HF_TRY(const std::vector<Row> foreign_keys, connection.query(kForeignKeysQuery));
  for_each_group(foreign_keys, [&](std::span<const Row> rows) { catalogue.add_foreign_key(rows); });
  return {};
}

}  // namespace holdfast::importer::draft
