#include "mirror/residue/account.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/yaml.h"
#include "base/plain.h"
#include "importer/draft/uploads.h"
#include "mirror/source/engine.h"
#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror {
namespace {

std::string name_in_mapping(const Mapping& mapping, std::string table) {
  std::erase(table, '"');
  const bool has_usual_schema = mapping.engine() == Engine::mysql || table.starts_with("public.");
  return has_usual_schema ? table.substr(table.find('.') + 1) : table;
}

/// The draft's rule decides, so that a draft names the same columns.
Result<std::vector<std::string>> suspected_uploads(Connection& source, const Table& table) {
  constexpr std::size_t kRowsSampled = 200;
  importer::draft::SourceTable sampled{.name = table.name.substr(table.name.find('.') + 1), .engine = table.engine};
  std::vector<std::string> values;
  const SourceEngine& engine = engine_of(source);
  HF_TRY(const auto ids, engine.id_columns(source, engine.searched_name(source, table)));
  for (const Column& column : table.columns) {
    if (!column.is_text()) continue;
    const auto is_link = [&](const SearchedColumn& each) { return each.name == column.name && !each.target.empty(); };
    if (std::ranges::any_of(ids, is_link)) continue;
    sampled.columns.push_back({.name = column.name, .sql_type = "text"});
    values.push_back(fmt::format("left({}, 200)", as_text(table.engine, quote_identifier(column.name))));
  }
  if (values.empty()) return values;
  const auto rows =
      source.query(fmt::format("SELECT {} FROM {} LIMIT {}", fmt::join(values, ", "), table.name, kRowsSampled));
  // If the role may not read a column, the names alone decide.
  if (!rows && rows.error().code == Code::unavailable) return std::unexpected<Error>(rows.error());
  for (const Row& row : rows.value_or(std::vector<Row>())) {
    for (std::size_t at = 0; at < row.size(); ++at) sampled.columns[at].sample.push_back(row[at].value_or(""));
  }
  std::vector<std::string> out;
  for (const auto& each : importer::draft::upload_columns(sampled)) out.push_back(sampled.columns[each.column].name);
  return out;
}

}  // namespace

std::vector<std::string> Undeclared::describe() const {
  std::vector<std::string> out;
  const auto add = [&out](std::vector<std::string> names, const char* problem, const char* term) {
    for (std::string& name : names) name = agreement::yaml_text(name);
    if (!names.empty())
      out.push_back(to_plain(fmt::format("{}, or add: {}: [{}]", problem, term, fmt::join(names, ", "))));
  };
  add(upload_columns, "some columns seem to name uploaded files. Map each under 'files'", "ignore-tables");
  add(tables, "some tables may have people's data. Map each", "ignore-tables");
  add(volumes, "some volumes may have people's files. Map each under 'stores'", "ignore-volumes");
  return out;
}

Result<Undeclared> find_undeclared(Connection& source, const Mapping& mapping, const Catalogue& catalogue) {
  Undeclared out;
  std::map<std::string, std::pair<const Table*, std::string>> mapped;  // with the SQL of its files
  for (const CollectionMapping& each : mapping.collections) {
    const Table& table = catalogue.at(each.table);
    if (table.oid == 0) continue;
    std::string& sql = mapped.try_emplace(table.name, &table, "").first->second.second;
    for (const FileMapping& file : each.files) sql += " " + file.sql + " " + file.name_sql;
  }
  HF_TRY(const auto tables, engine_of(source).table_names(source));
  for (const std::string& table : tables) {
    if (!mapped.contains(table) && !mapping.ignores(table)) out.tables.push_back(name_in_mapping(mapping, table));
  }
  for (const auto& [name, each] : mapped) {
    HF_TRY(const auto columns, suspected_uploads(source, *each.first));
    for (const std::string& column : columns) {
      if (!has_word(each.second, column) && !mapping.ignores(name, column))
        out.upload_columns.push_back(name_in_mapping(mapping, name) + "." + column);
    }
  }
  for (const std::string& volume : mapping.unmapped_volumes) {
    if (std::ranges::count(mapping.ignored_volumes, volume) == 0) out.volumes.push_back(volume);
  }
  return out;
}

}  // namespace holdfast::mirror
