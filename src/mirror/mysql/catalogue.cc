// What information_schema says about the connection's database.
#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/plain.h"
#include "mirror/mysql/engine.h"

namespace holdfast::mirror::mysql {
namespace {

/// A table's name must be a constant, or MariaDB opens every table of the database.
constexpr const char* kTableQuery = R"(
  SELECT table_name, table_type, create_time, engine FROM information_schema.tables
  WHERE table_schema = DATABASE() AND table_name = $1)";

constexpr const char* kColumnsQuery = R"(
  SELECT CAST(column_name AS CHAR), CAST(column_type AS CHAR), is_nullable = 'NO',
         CAST(column_default AS CHAR) LIKE '%0000-00-00%',
         NOT CAST(character_set_name AS CHAR) REGEXP '^(utf|ucs|ascii|binary)'
  FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = $1 ORDER BY ordinal_position)";

constexpr const char* kUniqueKeysQuery = R"(
  SELECT index_name, column_name, nullable = 'YES' OR sub_part IS NOT NULL OR index_type <> 'BTREE'
  FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = $1 AND non_unique = 0
  ORDER BY index_name <> 'PRIMARY', index_name, seq_in_index)";

constexpr const char* kForeignKeysQuery = R"(
  SELECT min(column_name), min(referenced_table_name) FROM information_schema.key_column_usage
  WHERE table_schema = DATABASE() AND table_name = $1 AND referenced_table_name IS NOT NULL
  GROUP BY constraint_name HAVING count(*) = 1)";

constexpr const char* kBaseTablesQuery = R"(
  SELECT table_name FROM information_schema.tables
  WHERE table_schema = DATABASE() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED'))";

bool is_in_plain_name(unsigned char c) { return std::isalnum(c) != 0 || c == '_'; }

/// A reserved word needs no quotes beside a dot (MySQL Reference Manual, "Keywords and Reserved Words").
std::string qualified(const std::string& database, const std::string& table) {
  const auto part = [](const std::string& name) {
    return std::ranges::all_of(name, is_in_plain_name) && name.front() > '9' ? name : quote_identifier(name);
  };
  const std::string own = table.empty() ? "" : part(table);
  return (own == table ? part(database) : quote_identifier(database)) + "." + own;
}

/// A mapping may quote the name, and put the database's before it.
std::string unqualified(std::string name, const std::string& database) {
  std::erase(name, '"');
  std::erase(name, '`');
  return name.starts_with(database + ".") ? name.substr(database.size() + 1) : name;
}

bool has_type(const Column& column, std::initializer_list<std::string_view> types) {
  return std::ranges::count(types, column.type.substr(0, column.type.find_first_of(" ("))) > 0;
}

bool is_date(const Column& column) { return has_type(column, {"date", "datetime", "timestamp"}); }

/// An enum, for example, sorts by its number but compares by its label.
bool sorts_as_it_compares(const Column& column) {
  return is_date(column) || has_type(column, {"tinyint", "smallint", "mediumint", "int", "bigint", "char", "varchar",
                                              "binary", "varbinary", "decimal", "uuid"});
}

/// The first unique index that names every row, and in whose order the table can be read.
Result<void> find_key(Connection& source, const std::string& name, Table& table) {
  HF_TRY(const auto parts, source.query(kUniqueKeysQuery, {name}));
  for (auto part = parts.begin(); part != parts.end() && table.key.empty();) {
    std::vector<Column> columns = table.columns;
    std::uint32_t position = 0;
    bool is_usable = true;
    for (const auto index = part->at(0); part != parts.end() && part->at(0) == index; ++part) {
      const auto column = std::ranges::find(columns, part->at(1).value_or(""), &Column::name);
      is_usable = is_usable && !is_true(part->at(2)) && column != columns.end() && sorts_as_it_compares(*column);
      if (is_usable) column->key_position = ++position;
    }
    if (!is_usable) continue;
    table.columns = std::move(columns);
    std::ranges::copy_if(table.columns, std::back_inserter(table.key), &Column::key_position);
  }
  return {};
}

/// InnoDB's name for a table is that of its file (MySQL Reference Manual, "Mapping of Identifiers to File Names").
/// Letters outside ASCII are encoded by a table that only MariaDB offers in SQL. For MySQL they are left as they are.
Result<std::string> file_name_of(Connection& source, const std::string& name) {
  if (std::ranges::all_of(name, is_in_plain_name)) return name;
  if (source.mysql().is_mariadb()) {
    HF_TRY(const auto rows,
           source.query("SELECT CONVERT(CAST(CONVERT($1 USING filename) AS BINARY) USING ascii)", {name}));
    return rows.at(0).at(0).value_or("");
  }
  std::string out;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    out += is_in_plain_name(byte) || byte > 127 ? std::string(1, c) : fmt::format("@{:04x}", byte);
  }
  return out;
}

/// InnoDB gives a table a new id when it is truncated, rebuilt or loaded again. Reading those needs PROCESS.
Result<std::vector<Row>> read_innodb_ids(Connection& source, const Mapping& mapping) {
  HF_TRY(const std::string folder, file_name_of(source, source.database()));
  std::string tables =
      source.mysql().is_mariadb() ? "information_schema.innodb_sys_tables" : "information_schema.innodb_tables";
  // A table's own tablespace has its decoded name. Listing those examines every file, so it is done only if needed.
  const auto has_ascii_names = [](const CollectionMapping& each) {
    return std::ranges::all_of(each.tables(), is_ascii);
  };
  if (!source.mysql().is_mariadb() &&
      !(is_ascii(folder) && std::ranges::all_of(mapping.collections, has_ascii_names))) {
    tables = fmt::format(
        "(SELECT IF(s.space_type = 'Single', s.name, t.name) AS name, table_id FROM {} t "
        "LEFT JOIN information_schema.innodb_tablespaces s USING (space)) decoded",
        tables);
  }
  auto rows = source.query(
      fmt::format("SELECT name, table_id FROM {} WHERE LOCATE($1, name) = 1 OR LOCATE($2, name) = 1 ORDER BY 2",
                  tables),
      {source.database() + "/", folder + "/"});
  if (!rows && importer::sql::is_denied(rows.error())) return std::vector<Row>();
  return rows;
}

std::string ids_of(std::span<const Row> innodb_ids, const std::string& name, const std::string& file_name) {
  std::string out;
  for (const Row& row : innodb_ids) {
    const std::string path = row[0].value_or("");
    std::string file = path.substr(path.find('/') + 1);
    file.resize(std::min(ascii_lower(file).find("#p#"), file.size()));  // A partition has an id of its own.
    if (file == name || file == file_name) out += " " + row[1].value_or("");
  }
  return out;
}

Result<Table> read_table_with(Connection& source, const std::string& wanted, std::span<const Row> innodb_ids) {
  Table out;
  out.engine = Engine::mysql;
  HF_TRY(const auto found, source.mysql().query_leniently(kTableQuery, {wanted}));
  if (found.empty()) return out;
  const std::string name = found[0][0].value_or("");
  HF_TRY(const std::string file_name, innodb_ids.empty() ? name : file_name_of(source, name));
  const std::string ids = ids_of(innodb_ids, name, file_name);
  // The other engines create the table's file again. InnoDB can keep the time of its creation through a TRUNCATE.
  out.is_storage_known = !ids.empty() || (found[0][2] && found[0][3] != "InnoDB");
  out.name = qualified(source.database(), name);
  out.is_view = found[0][1] == "VIEW";
  out.storage = name + " " + (ids.empty() && !out.is_view ? found[0][2].value_or("") : ids);
  const auto* const bytes = reinterpret_cast<const Bytef*>(out.storage.data());
  out.oid = static_cast<std::uint32_t>(::crc32_z(0, bytes, out.storage.size())) | 1;
  HF_TRY(const auto columns, source.mysql().query_leniently(kColumnsQuery, {name}));
  for (const Row& row : columns) {
    const auto number = static_cast<std::uint32_t>(out.columns.size() + 1);
    Column& column = out.columns.emplace_back(Column{row[0].value_or(""), row[1].value_or(""), number});
    column.has_legacy_charset = column.is_text() && is_true(row[4]);
    column.expects_zero_date = is_date(column) && (is_true(row[2]) || is_true(row[3]));
  }
  if (!out.is_view) HF_CHECK(find_key(source, name, out));
  if (out.key.empty())
    out.obstacle = out.is_view ? "it is a view" : "it has no primary key of numbers, texts or dates; add one";
  if (!out.key.empty()) out.membership = "all";
  return out;
}

/// A zero date is both NULL and NOT NULL, so only a comparison tells it from a real one.
Result<void> check_zero_dates(Connection& source, const Table& table, const Column& column, std::string_view term,
                              const std::string& condition) {
  const bool excludes_zero = condition.find("0000-00-00") != std::string::npos ||
                             (condition.find('>') != std::string::npos && condition.find("<>") == std::string::npos);
  if (!is_date(column) || !has_word(condition, column.name) || excludes_zero) return {};
  if (!column.expects_zero_date) {
    HF_TRY(const auto zeros, source.query(fmt::format("SELECT 1 FROM {} WHERE CAST({} AS CHAR) LIKE '0000%' LIMIT 1",
                                                      table.name, quote_identifier(column.name))));
    if (zeros.empty()) return {};
  }
  return fail(Code::invalid, "mirror.mapping", "",
              to_plain(fmt::format("'{0}' could take a zero date in {1}.{2} for a real one, and erase a living person; "
                                   "test it as in t.{2} > '1000-01-01'",
                                   term, table.name, column.name)));
}

}  // namespace

std::string bare_name(const Connection& source, const Table& table) {
  return unqualified(table.name, source.database());
}

bool is_integer_type(const Column& column) {
  return has_type(column, {"tinyint", "smallint", "mediumint", "int", "bigint"}) &&
         column.type.find("zerofill") == std::string::npos;
}

Result<Table> read_table(Connection& source, const std::string& name) { return read_table_with(source, name, {}); }

Result<Catalogue> MysqlEngine::read_catalogue(Connection& source, const Mapping& mapping) const {
  HF_TRY(const auto innodb_ids, read_innodb_ids(source, mapping));
  Catalogue out;
  for (const CollectionMapping& collection : mapping.collections) {
    for (const std::string& name : collection.tables()) {
      if (out.contains(name)) continue;
      HF_TRY(out[name], read_table_with(source, unqualified(name, source.database()), innodb_ids));
    }
  }
  return out;
}

Result<std::vector<std::string>> list_base_tables(Connection& source) {
  HF_TRY(const auto rows, source.query(kBaseTablesQuery));
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const Row& row : rows) out.push_back(row[0].value_or(""));
  std::ranges::sort(out);
  return out;
}

Result<std::vector<std::pair<Column, SearchedColumn>>> read_columns(Connection& source, const std::string& name) {
  HF_TRY(const Table table, read_table(source, name));
  HF_TRY(const auto foreign_keys, source.query(kForeignKeysQuery, {name}));
  std::vector<std::pair<Column, SearchedColumn>> out;
  for (const Column& column : table.columns) {
    SearchedColumn searched{table.name, table.name, column.name, true};
    searched.has_bytes = has_type(column, {"binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob"});
    searched.is_integer = is_integer_type(column);
    searched.is_uuid = column.type == "uuid";
    searched.is_inexact = column.is_text();
    searched.is_primary_key = table.key.size() == 1 && column.key_position > 0;
    for (const Row& key : foreign_keys) {
      if (key[0] == column.name) searched.target = qualified(source.database(), key[1].value_or(""));
    }
    out.emplace_back(column, std::move(searched));
  }
  return out;
}

Result<std::vector<std::string>> MysqlEngine::table_names(Connection& source) const {
  HF_TRY(auto names, list_base_tables(source));
  for (std::string& name : names) name = qualified(source.database(), name);
  return names;
}

Result<std::string> MysqlEngine::list_tables(Connection& source, const std::string& /*publication*/) const {
  HF_TRY(const auto names, list_base_tables(source));
  return fmt::format("\n{}\n", fmt::join(names, "\n"));
}

Result<std::vector<Row>> MysqlEngine::read_new_columns(Connection& source, const std::string& known,
                                                       const Catalogue& catalogue) const {
  const auto is_mapped = [&](const std::string& table) {
    return !table.empty() &&
           std::ranges::any_of(catalogue, [&](const auto& each) { return each.second.name == table; });
  };
  HF_TRY(const auto names, list_base_tables(source));
  std::vector<Row> out;
  for (const std::string& name : names) {
    if (known.find("\n" + name + "\n") != std::string::npos || is_mapped(qualified(source.database(), name))) continue;
    HF_TRY(const auto columns, read_columns(source, name));
    for (const auto& [column, searched] : columns)
      out.push_back({searched.table, column.name, is_mapped(searched.target) ? "1" : "0"});
  }
  return out;
}

Result<void> MysqlEngine::check_conditions(Connection& source, const Catalogue& catalogue,
                                           const CollectionMapping& mapped) const {
  for (const std::string& name : mapped.tables()) {
    const Table& table = catalogue.at(name);
    for (const Column& column : table.columns) {
      HF_CHECK(check_zero_dates(source, table, column, "deleted-when", mapped.deleted_when));
      HF_CHECK(check_zero_dates(source, table, column, "anonymised-when", mapped.anonymised_when));
    }
  }
  return {};
}

Result<std::int64_t> read_counter(Connection& source, const Table& table) {
  HF_TRY(const auto rows, source.mysql().query_leniently("SELECT auto_increment FROM information_schema.tables "
                                                         "WHERE table_schema = DATABASE() AND table_name = $1",
                                                         {bare_name(source, table)}));
  return rows.empty() ? 0 : to_number(rows[0][0]);
}

std::string MysqlEngine::protect_ids(Connection& source, const Table& table, const Column& column, std::int64_t last,
                                     bool may_move) const {
  const std::int64_t next = read_counter(source, table).value_or(0);
  if (column.key_position != 1 || next == 0 || next > last) return "";
  if (may_move && source.query(fmt::format("ALTER TABLE {} AUTO_INCREMENT = {}", table.name, last + 1))) return "";
  return "its AUTO_INCREMENT";
}

}  // namespace holdfast::mirror::mysql
