#include "importer/draft/import_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/plain.h"
#include "importer/draft/import_query.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/words.h"
#include "importer/table/column_names.h"

namespace holdfast::importer::draft {
namespace {

using Arguments = std::vector<std::string>;

/// A value that begins with a dash would be read as another option.
void add_option(Arguments& out, const std::string& option, const std::string& value) {
  if (value.starts_with('-')) return out.push_back(option + "=" + value);
  out.insert(out.end(), {option, value});
}

/// --subject, and --map unless the import would match every column by its name.
void add_columns(Arguments& out, const SourceTable& table, const ProposedCollection& collection,
                 std::span<const ProposedField> fields) {
  const Path& path = collection.rows.path;
  const std::size_t subject = path.empty() ? table.primary_key.front() : path.front().columns.front();
  if (table.columns[subject].name != "subject") add_option(out, "--subject", table.columns[subject].name);
  std::vector<std::string> maps;
  std::set<std::size_t> used{subject};
  bool by_name = true;
  const auto add = [&](const std::string& name, std::size_t at) {
    const std::string& column = table.columns[at].name;
    maps.push_back(name == column ? name : name + "=" + column);
    by_name = used.insert(at).second && by_name && folded(column) == name;
  };
  if (collection.key) add(collection.key->name, collection.key->columns.front());
  for (const ProposedField& field : fields) add(field.name, field.column);
  if (!by_name || used.size() < table.columns.size()) add_option(out, "--map", fmt::format("{}", fmt::join(maps, ",")));
}

/// Returns true if the values need a time zone.
bool add_formats(Arguments& out, const SourceTable& table, std::span<const ProposedField> fields) {
  std::vector<std::string> formats;
  std::string yes_no;
  bool needs_zone = false;
  for (const ProposedField& field : fields) {
    const SourceColumn& column = table.columns[field.column];
    if (!column.date_format.empty()) formats.push_back(field.name + "=" + column.date_format);
    if (!column.yes_no.empty()) yes_no = column.yes_no;
    needs_zone = needs_zone || column.needs_zone;
  }
  out.insert(out.end(), table.import_options.begin(), table.import_options.end());
  if (!formats.empty()) add_option(out, "--date-format", fmt::format("{}", fmt::join(formats, ",")));
  if (!yes_no.empty()) add_option(out, "--boolean", yes_no);
  return needs_zone;
}

Arguments source_arguments(const Source& source, const Proposal& proposal, const ProposedCollection& collection,
                           std::span<const ProposedField> fields) {
  const SourceTable& table = source.tables[collection.rows.table];
  Arguments out{source.is_database() ? source.url : table.path.starts_with('-') ? "./" + table.path : table.path};
  if (source.is_database() && !is_plain_table(source, proposal, collection, fields)) {
    add_option(out, "--query", import_query(source, proposal, collection, fields));
    return out;
  }
  if (source.is_database()) add_option(out, "--table", sql_name(table));
  add_columns(out, table, collection, fields);
  return out;
}

}  // namespace

std::vector<std::string> format_options(const SourceTable& table, std::span<const ProposedField> fields,
                                        const std::string& zone) {
  Arguments out;
  if (add_formats(out, table, fields)) add_option(out, "--timezone", zone);
  return out;
}

ImportCommands import_commands(const Source& source, const Proposal& proposal, const std::vector<std::string>& caller,
                               const std::string& zone) {
  ImportCommands out;
  const auto add = [&](const ProposedCollection& collection, std::span<const ProposedField> fields) {
    Arguments words = source_arguments(source, proposal, collection, fields);
    const SourceTable& table = source.tables[collection.rows.table];
    if (add_formats(words, table, fields)) {
      add_option(words, "--timezone", zone);
      out.uses_zone = true;
    }
    for (const ProposedField& field : fields) {
      const SourceColumn& column = table.columns[field.column];
      if (column.needs_zone && any_listed(split_words(column.name), "utc gmt"))
        out.named_utc.push_back(table.label_of(field.column));
    }
    if (source.is_mysql()) return;  // Only the mirror reads it.
    if (source.is_database() && collection.rows.path.empty()) words.emplace_back("--people");
    words.insert(words.end(), caller.begin(), caller.end());
    const bool has_query = source.is_database() && !is_plain_table(source, proposal, collection, fields);
    std::string& line =
        out.lines.emplace_back(has_query ? query_environment(source, proposal, collection, fields) : "");
    line += "holdfast import " + collection.name;
    for (const std::string& word : words) line += " " + shell_word(word);
  };
  // People can refer to each other in any order, so their references follow when all of them are stored.
  for (const ProposedCollection& collection : proposal.collections) {
    if (!collection.rows.path.empty()) continue;
    std::vector<ProposedField> own = collection.fields;
    std::erase_if(own, [](const ProposedField& field) { return field.is_reference(); });
    add(collection, own);
  }
  for (const ProposedCollection& collection : proposal.collections) {
    std::vector<ProposedField> rest = collection.fields;
    if (collection.rows.path.empty())
      std::erase_if(rest, [](const ProposedField& field) { return !field.is_reference(); });
    if (!rest.empty()) add(collection, rest);
  }
  return out;
}

}  // namespace holdfast::importer::draft
