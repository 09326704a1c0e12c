#include <fmt/format.h>

#include <map>

#include "agreement/taxonomy.h"
#include "base/plain.h"
#include "importer/draft/catalogues.h"
#include "importer/draft/categories.h"
#include "importer/draft/nouns.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

// The catalogue's collation ignores case, although two tables may differ only in that. The queries therefore sort
// bytes.
constexpr const char* kMysqlTables = R"(
  SELECT CAST(t.table_name AS CHAR), CAST(t.table_type AS CHAR) FROM information_schema.tables t
  WHERE t.table_schema = database() AND t.table_type <> 'SEQUENCE' ORDER BY 1)";

constexpr const char* kMysqlColumns = R"(
  SELECT CAST(table_name AS CHAR), column_name, is_nullable = 'NO', CAST(column_type AS CHAR), CAST(data_type AS CHAR),
         collation_name
  FROM information_schema.columns WHERE table_schema = database() ORDER BY 1, ordinal_position)";

constexpr const char* kMysqlIndexes = R"(
  SELECT hex(table_name) || '.' || hex(index_name), CAST(table_name AS CHAR),
         index_name = 'PRIMARY', non_unique = 0, column_name
  FROM information_schema.statistics WHERE table_schema = database() ORDER BY 1, seq_in_index)";

constexpr const char* kMysqlForeignKeys = R"(
  SELECT hex(table_name) || '.' || hex(constraint_name), CAST(table_name AS CHAR), CAST(referenced_table_name AS CHAR),
         column_name, referenced_column_name, constraint_name
  FROM information_schema.key_column_usage WHERE table_schema = database() AND referenced_table_schema = database()
  ORDER BY 1, ordinal_position)";

struct TypeFamily {
  FieldType type;
  std::string_view sql_type, names;
};
constexpr auto kTypeFamilies = std::to_array<TypeFamily>({
    {FieldType::integer, "integer", "tinyint smallint mediumint int bigint"},
    {FieldType::integer, "year", "year"},
    {FieldType::integer, "bit", "bit"},
    {FieldType::decimal, "numeric", "decimal"},
    {FieldType::float_, "float8", "float double"},
    {FieldType::date, "date", "date"},
    {FieldType::time, "timestamp", "datetime"},
    {FieldType::time, "timestamptz", "timestamp"},
    {FieldType::json, "json", "json"},
    {FieldType::text, "text", "char varchar tinytext text mediumtext longtext"},
    {FieldType::bytes, "bytea",
     "binary varbinary tinyblob blob mediumblob longblob vector geometry point linestring polygon multipoint "
     "multilinestring multipolygon geomcollection geometrycollection"},
});

/// The labels of enum('a','b'). One with a quote is split, and is then no known role either.
std::vector<std::string> enum_labels(std::string_view type) {
  std::vector<std::string> out;
  for (std::size_t at = type.find('\''), end = 0; at != std::string_view::npos; at = type.find('\'', end + 1)) {
    end = std::min(type.find('\'', at + 1), type.size());
    out.emplace_back(type.substr(at + 1, end - at - 1));
  }
  return out;
}

/// `definition` is the table's CREATE statement.
SourceColumn read_column(const Row& row, const std::string& definition) {
  const std::string declared = text_at(row, 3);
  SourceColumn out{.name = text_at(row, 1), .required = sql::is_true(row.at(2)), .collation = text_at(row, 5)};
  // MariaDB's JSON is a text with this constraint.
  const bool is_json =
      definition.find(fmt::format("CHECK (json_valid({}))", postgres::quote_identifier(out.name))) != std::string::npos;
  out.sql_type = is_json ? "json" : text_at(row, 4);
  // The labels of an enum or a set are values, which the agreement must not show.
  out.type_reason = is_listed(out.sql_type, "enum set json") ? out.sql_type : declared;
  if (out.sql_type == "enum") out.all_values = enum_labels(declared);
  // The server sends the labels of a binary enum as bytes. MySQL 8 lists no collation for it.
  if (is_listed(out.sql_type, "enum set") && (out.collation == "binary" || out.collation.empty()))
    out.bytes = SourceColumn::Bytes::as_utf8;
  if (out.sql_type.ends_with("blob"))
    out.type_doubt = "the mirror rejects a row whose value has over 64 KiB. Larger ones need a field of type file";
  const auto* const family =
      std::ranges::find_if(kTypeFamilies, [&](const TypeFamily& each) { return is_listed(out.sql_type, each.names); });
  if (family != kTypeFamilies.end()) {
    out.type = family->type;
    out.sql_type = family->sql_type;
  }
  if (declared.starts_with("tinyint(1)") || declared == "bit(1)") out.type = FieldType::boolean;
  out.needs_zone = out.sql_type == "timestamp";
  // All other collations ignore at least trailing spaces.
  const bool is_exact_text = out.collation.ends_with("_nopad_bin") || out.collation.ends_with("_0900_bin");
  out.is_inexact =
      out.sql_type == "numeric" || declared.ends_with("zerofill") || (!out.collation.empty() && !is_exact_text);
  if (!is_plain_line(out.name)) out.unusable = "its name has control characters";
  return out;
}

/// MariaDB shows referential_constraints only to a user who may change the table. InnoDB has no SET DEFAULT.
OnDelete read_on_delete(const std::string& definition, const std::string& name) {
  const std::size_t start =
      definition.find(fmt::format("\n  CONSTRAINT {} FOREIGN KEY", postgres::quote_identifier(name)));
  if (start == std::string::npos) return OnDelete::refuse;
  const std::string line = definition.substr(start, definition.find('\n', start + 1) - start);
  const std::string actions = line.substr(line.rfind(')') + 1);
  return actions.starts_with(" ON DELETE CASCADE")    ? OnDelete::cascade
         : actions.starts_with(" ON DELETE SET NULL") ? OnDelete::detach
                                                      : OnDelete::refuse;
}

/// Some apps keep names and addresses as bytes, so that the server never converts them. A key stays as it is.
void take_bytes_as_texts(SourceTable& table) {
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    const bool is_key = std::ranges::count(table.primary_key, at) > 0 ||
                        std::ranges::count(table.foreign_keys, Columns{at}, &ForeignKey::columns) > 0;
    const Words words = split_words(column.name);
    if (!is_key && column.type_reason == "binary(14)" && !column.required && names_confirmed_address(words)) {
      column.type = FieldType::time;
      column.needs_zone = true;
      column.type_reason += ", read as YYYYMMDDhhmmss";
      column.bytes = SourceColumn::Bytes::as_time;
    }
    if (is_key || !(column.type_reason.starts_with("varbinary") || column.type_reason == "tinyblob")) continue;
    const auto category = category_by_name(column.name, FieldType::text, false);
    const bool is_name = words.size() == 2 && is_identity_noun(words.front()) && words.back() == "name";
    if (!is_name &&
        !(category && (agreement::covers("user.name", category->name) ||
                       agreement::covers("user.contact", category->name) || category->name == "user.account.username")))
      continue;
    column.type = FieldType::text;
    column.sql_type = "text";
    column.type_doubt.clear();
    column.type_reason += ", read as UTF-8";
    column.bytes = SourceColumn::Bytes::as_utf8;
  }
}

class MysqlCatalogue {
 public:
  explicit MysqlCatalogue(Source& source) : source_(source) {}

  Result<void> add_table(sql::Connection& connection, const Row& row) {
    const std::string name = text_at(row, 0), kind = text_at(row, 1);
    positions_[name] = source_.tables.size();
    std::string& definition = definitions_.emplace_back();
    SourceTable& table =
        source_.tables.emplace_back(SourceTable{.name = name, .label = to_plain(name), .engine = Engine::mysql});
    if (kind == "SYSTEM VERSIONED")
      table.doubts.emplace_back(
          "it is system-versioned, so its history keeps deleted rows until you run DELETE HISTORY");
    if (kind.ends_with("VIEW")) table.unusable = "it is a view";
    if (!is_plain_line(name)) table.unusable = "its name has control characters";
    if (!table.unusable.empty()) return {};
    if (const auto read = connection.describe("SELECT * FROM " + sql_name(table)); !read) {
      if (!sql::is_denied(read.error())) return std::unexpected<Error>(read.error());
      table.unusable = "this user may not read it";
      return {};
    }
    HF_TRY(const std::vector<Row> shown, connection.mysql().query_leniently("SHOW CREATE TABLE " + sql_name(table)));
    definition = text_at(shown.at(0), 1);
    return {};
  }

  void add_column(const Row& row) {
    if (const auto table = positions_.find(text_at(row, 0)); table != positions_.end())
      source_.tables[table->second].columns.push_back(read_column(row, definitions_[table->second]));
  }

  /// `rows` are the columns of one index. An expression has no name.
  void add_index(std::span<const Row> rows) {
    const Row& first = rows.front();
    if (!positions_.contains(text_at(first, 1))) return;
    SourceTable& table = source_.tables[positions_.at(text_at(first, 1))];
    if (const auto leading = columns_in(table, rows.first(1), 4)) table.columns[leading->front()].is_indexed = true;
    if (auto columns = columns_in(table, rows, 4); columns && sql::is_true(first.at(3)))
      (sql::is_true(first.at(2)) ? table.primary_key : table.unique_keys.emplace_back()) = *std::move(columns);
  }

  void add_foreign_key(std::span<const Row> rows) {
    const auto own = positions_.find(text_at(rows.front(), 1)), other = positions_.find(text_at(rows.front(), 2));
    if (own == positions_.end() || other == positions_.end()) return;
    SourceTable &table = source_.tables[own->second], &target = source_.tables[other->second];
    auto columns = columns_in(table, rows, 3), targets = columns_in(target, rows, 4);
    if (!columns || !targets || std::ranges::count(table.foreign_keys, *columns, &ForeignKey::columns) > 0) return;
    // InnoDB accepts any index as the target. Such a key could give one row to several people.
    if (!target.is_unique(*targets)) {
      table.doubts.push_back(fmt::format("its foreign key to {} is not followed, because that is not unique",
                                         target.label_of(targets->back())));
      return;
    }
    table.foreign_keys.push_back({*std::move(columns), other->second, *std::move(targets),
                                  read_on_delete(definitions_[own->second], text_at(rows.front(), 5)), true, true});
  }

 private:
  Source& source_;
  std::map<std::string, std::size_t> positions_;  ///< in the source, by name
  std::vector<std::string> definitions_;          ///< of the source's tables
};

}  // namespace

Result<void> read_mysql_tables(sql::Connection& connection, Source& source) {
  // A transaction would keep each table's metadata lock to its end, so that a migration and then the app would wait.
  HF_CHECK(connection.set_read_only());
  HF_CHECK(connection.query("SET SESSION lock_wait_timeout = 30, sql_quote_show_create = 1"));
  // A view that no longer works gives a warning.
  const auto read = [&connection](const char* query) { return connection.mysql().query_leniently(query); };
  HF_TRY(const std::vector<Row> tables, read(kMysqlTables));
  if (tables.empty() || tables.size() > kTablesMax) {
    return fail(Code::invalid, "cli.draft.source", source.name,
                tables.empty() ? "this user sees no tables in the database; grant SELECT, or name another in the URL"
                               : "the database has over 5,000 tables; connect as a user who may read only some");
  }
  MysqlCatalogue catalogue(source);
  for (const Row& row : tables) HF_CHECK(catalogue.add_table(connection, row));
  HF_TRY(const std::vector<Row> columns, read(kMysqlColumns));
  for (const Row& row : columns) catalogue.add_column(row);
  HF_TRY(const std::vector<Row> indexes, read(kMysqlIndexes));
  for_each_group(indexes, [&](std::span<const Row> rows) { catalogue.add_index(rows); });
  HF_TRY(const std::vector<Row> foreign_keys, read(kMysqlForeignKeys));
  for_each_group(foreign_keys, [&](std::span<const Row> rows) { catalogue.add_foreign_key(rows); });
  for (SourceTable& table : source.tables) take_bytes_as_texts(table);
  return {};
}

}  // namespace holdfast::importer::draft
