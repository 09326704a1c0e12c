#include "importer/draft/database_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "base/near.h"
#include "base/plain.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "importer/draft/administrators.h"
#include "importer/draft/categories.h"
#include "importer/draft/import_query.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/postgres/source.h"

namespace holdfast::importer::draft {
namespace {

using postgres::Row;

constexpr std::size_t kTableRowsSampled = 200, kCharactersSampled = 200, kTablesMax = 5000;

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

std::string text_at(const Row& row, std::size_t at) { return row.at(at).value_or(""); }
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

  static std::optional<Columns> columns_in(const SourceTable& table, std::span<const Row> rows, std::size_t cell) {
    Columns out;
    for (const Row& row : rows) {
      const auto found = std::ranges::find(table.columns, text_at(row, cell), &SourceColumn::name);
      if (found == table.columns.end()) return std::nullopt;
      out.push_back(static_cast<std::size_t>(found - table.columns.begin()));
    }
    return out;
  }

  Source& source_;
  std::map<std::string, std::size_t> positions_;  ///< in the source, by OID
  std::map<std::string, std::string> parents_;    ///< of partitions and inheriting tables, by OID
};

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

bool fits_decimal(std::string value) {
  if (value.find('.') != std::string::npos) value.resize(value.find_last_not_of('0') + 1);
  if (value.ends_with('.')) value.pop_back();
  return disclosure::Decimal::parse(value).has_value();
}

void fit_type_to_sample(SourceColumn& column) {
  const auto any = [&column](const auto& test) {
    return std::ranges::any_of(column.sample, [&](const std::string& value) { return !value.empty() && test(value); });
  };
  const auto keep_as_text = [&column](std::string_view why) {
    column.type = FieldType::text;
    column.needs_zone = false;
    column.type_doubt = fmt::format("it stays text, because {}", why);
  };
  // The snapshot writes intervals as in ISO 8601, in which an M before the T means months.
  const auto is_calendar_span = [](const std::string& value) {
    return value.find_first_of("YM") < value.find('T') || value.find('-') != std::string::npos;
  };
  const auto is_off_calendar = [](const std::string& value) {
    return value.ends_with("infinity") || value.ends_with("BC");
  };
  if (column.sql_type == "numeric" && any([](const std::string& value) { return !fits_decimal(value); }))
    keep_as_text("some values do not fit the 18 digits of a decimal");
  if (column.type == FieldType::duration && any(is_calendar_span))
    keep_as_text("some intervals are negative or have months");
  if ((column.type == FieldType::date || column.type == FieldType::time) && any(is_off_calendar))
    keep_as_text("some values are infinity or BC");
  if (column.type == FieldType::float_ &&
      any([](const std::string& value) { return value == "NaN" || value.ends_with("Infinity"); }))
    keep_as_text("some values are NaN or infinite");
  if (column.type == FieldType::text_list &&
      any([](const std::string& value) { return value.starts_with("{{") || value.find("NULL") != std::string::npos; }))
    column.type = FieldType::json;
  // As a time, a date of birth could move to the day before.
  const auto category = category_by_name(column.name, column.type, false);
  const auto is_midnight = [](const std::string& value) { return value.ends_with(" 00:00:00"); };
  if (column.needs_zone && category && category->name == "user.demographic.date_of_birth" && any(is_midnight) &&
      !any(std::not_fn(is_midnight))) {
    column.type = FieldType::date;
    column.needs_zone = false;
    column.type_reason += ", always midnight";
  }
}

/// Chooses between text and bytes, or leaves the column out if the import could not read its objects.
Result<void> sample_large_objects(postgres::Connection& connection, const SourceTable& table, SourceColumn& column) {
  const std::string name = "t." + postgres::quote_identifier(column.name);
  HF_CHECK(connection.query("SAVEPOINT before_objects"));
  const auto rows =
      connection.query(fmt::format("SELECT {} FROM {} t WHERE {} IS NOT NULL LIMIT {}",
                                   postgres::large_object_sql(name), sql_name(table), name, kTableRowsSampled));
  if (!rows && rows.error().code != Code::refused) return tl::unexpected<Error>(rows.error());
  if (!rows) {
    column.unusable = "this role may not read its large objects";
    HF_CHECK(connection.query("ROLLBACK TO before_objects"));
    return {};
  }
  bool has_objects = rows->empty();
  for (const Row& row : *rows) {
    const std::optional<Bytes> content = from_hex(text_at(row, 0));
    if (!content) continue;
    has_objects = true;
    if (!is_utf8(*content) || content->find('\0') != Bytes::npos) column.type = FieldType::bytes;
    if (content->size() > disclosure::kValueBytesMax)
      column.unusable = "its large objects have over 64 KiB, so they need a field of type file";
  }
  if (!has_objects) column.unusable = "its type is oid, but its values name no large objects";
  return {};
}

Result<void> sample_table(postgres::Connection& connection, SourceTable& table) {
  std::vector<SourceColumn*> sampled;
  std::vector<std::string> values;
  for (SourceColumn& column : table.columns) {
    const Columns alone{static_cast<std::size_t>(&column - table.columns.data())};
    const bool is_key =
        alone == table.primary_key || std::ranges::count(table.foreign_keys, alone, &ForeignKey::columns) > 0;
    if (column.sql_type == "oid" && column.unusable.empty() && !is_key) {
      HF_CHECK(sample_large_objects(connection, table, column));
      continue;
    }
    if (!column.unusable.empty() || column.type == FieldType::bytes) continue;
    sampled.push_back(&column);
    values.push_back(fmt::format("left({}::text, {})", postgres::quote_identifier(column.name), kCharactersSampled));
  }
  if (sampled.empty()) return {};
  HF_TRY(const std::vector<Row> rows,
         connection.query(
             fmt::format("SELECT {} FROM {} LIMIT {}", fmt::join(values, ", "), sql_name(table), kTableRowsSampled)));
  table.sample_is_whole = rows.size() < kTableRowsSampled;
  for (std::size_t at = 0; at < sampled.size(); ++at) {
    for (const Row& row : rows) sampled[at]->sample.push_back(text_at(row, at));
    fit_type_to_sample(*sampled[at]);
  }
  return {};
}

/// The ids are compared here, because a query that contained sampled values could put them in the database's log.
Result<void> read_person_ids(postgres::Connection& connection, SourceTable& table) {
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    if (column.sample.empty() || !is_listed(column.sql_type, "text uuid") || !table.is_unique({at}) ||
        is_secret(category_of(table, at, true).name))
      continue;
    HF_TRY(const std::vector<Row> rows,
           connection.query(fmt::format("SELECT left({}::text, {}) FROM {} LIMIT {}",
                                        postgres::quote_identifier(column.name), kCharactersSampled, sql_name(table),
                                        kSortedIdsMax)));
    for (const Row& row : rows) column.sorted_ids.push_back(text_at(row, 0));
    std::ranges::sort(column.sorted_ids);
  }
  return {};
}

/// A sample has a table's first rows, which usually refer to the lowest ids.
Result<void> read_lowest_ids(postgres::Connection& connection, SourceTable& table, std::size_t count) {
  if (table.sample_is_whole || table.primary_key.size() != 1) return {};
  SourceColumn& column = table.columns[table.primary_key.front()];
  if (column.sql_type != "integer" || !column.unusable.empty()) return {};
  HF_TRY(const std::vector<Row> rows,
         connection.query(fmt::format("SELECT {0} FROM {1} WHERE {0} IS NOT NULL ORDER BY 1 LIMIT {2}",
                                      postgres::quote_identifier(column.name), sql_name(table), count)));
  for (const Row& row : rows) column.sorted_numbers.push_back(std::strtoll(text_at(row, 0).c_str(), nullptr, 10));
  column.has_all_numbers = rows.size() < count;
  return {};
}

/// Every kind of find-by rejects a value of only spaces or invisible characters, so all rows are checked.
Result<void> mark_lookup_columns(postgres::Connection& connection, SourceTable& table) {
  constexpr std::size_t kSuspectsMax = 100000;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    constexpr std::string_view kLogins = "email mail emailaddress username login";
    const bool is_login = is_listed(joined(split_words(column.name)), kLogins) ||
                          is_listed(joined(bare_words(table, at)), kLogins) ||
                          (table.is_unique({at}) && category_by_name(column.name, column.type, true));
    if (!is_login || column.sql_type != "text" || !column.unusable.empty()) continue;
    // A value with a visible ASCII character is never blank.
    HF_TRY(const std::vector<Row> suspects,
           connection.query(fmt::format(
               R"(SELECT left({0}::text, {1}) FROM {2} WHERE {0}::text COLLATE "C" ~ '^[^!-~]+$' LIMIT {3})",
               postgres::quote_identifier(column.name), kCharactersSampled, sql_name(table), kSuspectsMax)));
    const auto is_blank = [](const Row& row) { return disclosure::trimmed(text_at(row, 0)).empty(); };
    column.suits_lookup = suspects.size() < kSuspectsMax && std::ranges::none_of(suspects, is_blank);
  }
  return {};
}

/// Administrators are few, so a sample would miss them.
Result<void> read_role_values(postgres::Connection& connection, SourceTable& table) {
  constexpr std::size_t kRolesMax = 20;
  constexpr const char* kLabelsQuery = R"(
    SELECT enumlabel FROM pg_enum JOIN pg_attribute ON atttypid = enumtypid
    WHERE attrelid = $1::regclass AND attname = $2)";
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    if (!column.unusable.empty() || !needs_role_values(table, at)) continue;
    HF_TRY(const std::vector<Row> rows,
           column.sql_type == "enum"
               ? connection.query(kLabelsQuery, {sql_name(table), column.name})
               : connection.query(fmt::format(
                     R"(SELECT DISTINCT left({0}::text, {1}) COLLATE "C" FROM {2} WHERE {0} IS NOT NULL LIMIT {3})",
                     postgres::quote_identifier(column.name), kCharactersSampled, sql_name(table), kRolesMax)));
    if (rows.size() >= kRolesMax) continue;
    std::vector<std::string>& values = column.all_values.emplace();
    for (const Row& row : rows) values.push_back(text_at(row, 0));
  }
  return {};
}

}  // namespace

Result<Source> read_catalogue(postgres::Connection& connection, const std::string& url,
                              const std::vector<std::string>& schemas) {
  Source source;
  source.name = to_plain(connection.database());
  source.url = url;
  HF_CHECK(connection.begin_snapshot(postgres::RowSecurity::apply));
  // No table or function of the database may stand in for the catalogue's, and a migration's lock must not hang this.
  HF_CHECK(
      connection.query("SELECT pg_catalog.set_config('search_path', 'pg_catalog', true), "
                       "pg_catalog.set_config('lock_timeout', '30s', true)"));
  Catalogue catalogue(source);
  HF_TRY(const std::vector<Row> tables, connection.query(kTablesQuery));
  HF_CHECK(catalogue.add_tables(tables, schemas));
  HF_TRY(const std::vector<Row> columns, connection.query(kColumnsQuery));
  for (const Row& row : columns) catalogue.add_column(row);
  HF_TRY(const std::vector<Row> unique_keys, connection.query(kUniqueKeysQuery));
  for_each_group(unique_keys, [&](std::span<const Row> rows) { catalogue.add_unique_key(rows); });
  HF_TRY(const std::vector<Row> foreign_keys, connection.query(kForeignKeysQuery));
  for_each_group(foreign_keys, [&](std::span<const Row> rows) { catalogue.add_foreign_key(rows); });
  return source;
}

Result<void> sample_tables(postgres::Connection& connection, Source& source,
                           const std::function<void(std::uint64_t done, std::uint64_t total)>& progress) {
  constexpr std::size_t kNumbersMax = 10'000'000;
  std::uint64_t done = 0;
  for (SourceTable& table : source.tables) {
    progress(done++, source.tables.size());
    if (!table.unusable.empty()) continue;
    HF_CHECK(sample_table(connection, table));
    HF_CHECK(read_lowest_ids(connection, table, std::min(kSortedIdsMax, kNumbersMax / source.tables.size())));
    if (!table.is_of_people && person_noun(table_noun(table.name)) == PersonNoun::none) continue;
    HF_CHECK(read_person_ids(connection, table));
    HF_CHECK(mark_lookup_columns(connection, table));
    HF_CHECK(read_role_values(connection, table));
  }
  return {};
}

}  // namespace holdfast::importer::draft
