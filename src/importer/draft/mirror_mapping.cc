#include "importer/draft/mirror_mapping.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json.h"
#include "importer/draft/import_query.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

/// A JSON string is also one in YAML.
std::string yaml_text(const std::string& text) {
  if (text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_. =") == std::string::npos) return text;
  std::string out;
  append_json_string(out, text);
  return out;
}

/// Whether a flag means that the person is gone for good is the user's decision, so the line is a comment.
std::string soft_delete_hint(const SourceTable& table) {
  for (const SourceColumn& column : table.columns) {
    if (!any_listed(split_words(column.name), "deleted delete deleteat deletedat discarded removed erased deactivated"))
      continue;
    const std::string_view test = column.type == FieldType::boolean   ? ""
                                  : column.type == FieldType::integer ? " <> 0"
                                                                      : " IS NOT NULL";
    return fmt::format("      # deleted-when: {}  # if this means gone for good\n",
                       yaml_text(fmt::format("t.{}{}", sql_identifier(column.name), test)));
  }
  return "";
}

std::string clear_statement(const SourceTable& table, std::size_t column, const std::string& condition) {
  return fmt::format("          - {}\n", yaml_text(fmt::format("UPDATE {} t SET {} = NULL WHERE {}", sql_name(table),
                                                               sql_identifier(table.columns[column].name), condition)));
}

/// A table that holds nobody's rows can still name a person, as in products.updated_by, and would block their deletion.
std::string clear_left_out_references(const Source& source, const Proposal& proposal, std::size_t people) {
  std::string out;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    if (std::ranges::any_of(proposal.collections, [at](const auto& each) { return each.rows.table == at; })) continue;
    const SourceTable& table = source.tables[at];
    for (const ForeignKey& key : table.foreign_keys) {
      if (key.target == people && key.declared && !key.cascades && !table.columns[key.columns.back()].required)
        out += clear_statement(table, key.columns.back(), person_condition(source, proposal, at, {key}));
    }
  }
  return out;
}

/// All deletions are in one statement, because PostgreSQL checks foreign keys at its end.
std::string erase_statements(const Source& source, const Proposal& proposal, std::size_t people) {
  std::string out = clear_left_out_references(source, proposal, people), deletions;
  unsigned count = 0;
  for (const ProposedCollection& collection : proposal.collections) {
    const Owned& rows = collection.rows;
    const SourceTable& table = source.tables[rows.table];
    std::vector<std::string> conditions;
    if (!rows.path.empty() && rows.path.back().target == people) {
      const std::string condition = person_condition(source, proposal, rows.table, rows.path);
      // A guessed link to another table may be no link at all, and would delete other people's rows.
      if (std::all_of(rows.path.begin(), rows.path.end() - 1, [](const ForeignKey& key) { return key.declared; })) {
        conditions.push_back(condition);
      } else {
        out += fmt::format(
            "          # These rows stay, unless you confirm the guessed link by uncommenting:\n          # - {}\n",
            yaml_text(fmt::format("DELETE FROM {} t WHERE {}", sql_name(table), condition)));
      }
    }
    for (const ProposedField& field : collection.fields) {
      if (!field.is_reference() || field.person.empty() || field.person.back().target != people) continue;
      const std::string condition = person_condition(source, proposal, rows.table, field.person);
      if (field.on_erasure == agreement::OnErasure::remove && !rows.path.empty()) {
        conditions.push_back(condition);
      } else if (!table.columns[field.column].required) {
        out += clear_statement(table, field.column, condition);
      }
    }
    if (conditions.empty()) continue;
    deletions += fmt::format("{} d{} AS (DELETE FROM {} t WHERE {})", deletions.empty() ? "WITH" : ",\n    ", ++count,
                             sql_name(table), fmt::join(conditions, " OR "));
  }
  deletions += fmt::format("{}DELETE FROM {} t WHERE {}", deletions.empty() ? "" : "\n",
                           sql_name(source.tables[people]), person_condition(source, proposal, people, {}));
  out += "          - |";
  for (const char c : "\n" + deletions) out += c == '\n' ? std::string("\n            ") : std::string(1, c);
  return out + "\n";
}

std::string people_terms(const Source& source, const Proposal& proposal, std::size_t table) {
  const std::string& prefix = std::ranges::find(proposal.people, table, &PersonTable::table)->id_prefix;
  return fmt::format(
      "    people:\n{}{}"
      "      # REVIEW: this runs in the app's database when a person is erased in the vault. $1 is their id.\n"
      "      # To call the app instead: erase: {{url: \"http://localhost:8000/erase\", token-file: FILE}}\n"
      "      erase:\n        sql:\n{}",
      prefix.empty() ? "" : "      id-prefix: " + yaml_text(prefix) + "\n", soft_delete_hint(source.tables[table]),
      erase_statements(source, proposal, table));
}

}  // namespace

std::string write_mapping(const Source& source, const Proposal& proposal, const std::string& zone) {
  // A slot's name must be unique among all databases of a server.
  std::string name = ("holdfast_" + Names().take(source.name, "data")).substr(0, 63);
  std::ranges::replace(name, '-', '_');
  std::string out = fmt::format(
      "# Drafted by 'holdfast agreement new', for 'holdfast mirror run'. Expressions are SQL, and the table is called "
      "t.\n"
      "mirror: 1\nsource: {}  # the password comes from PGPASSWORD or ~/.pgpass\n"
      "name: {}  # of the replication slot and the publication\ntimezone: {}  # of times without one\n"
      "erasures-per-hour: 100  # more wait for confirmation, in each direction\n\ncollections:\n",
      yaml_text(source.url), name, yaml_text(zone));
  for (const ProposedCollection& collection : proposal.collections) {
    const MirrorQuery query = mirror_query(source, proposal, collection);
    out += fmt::format("  {}:\n    table: {}\n{}", collection.name, yaml_text(query.table),
                       query.joins.empty() ? "" : "    joins:\n");
    for (const auto& [alias, table, on] : query.joins)
      out += fmt::format("      {}: {{table: {}, on: {}}}\n", alias, yaml_text(table), yaml_text(on));
    out += fmt::format("    subject: {}\n", yaml_text(query.subject));
    if (collection.key) out += fmt::format("    key: {}\n", yaml_text(query.key));
    if (!query.fields.empty()) out += "    fields:\n";
    for (std::size_t i = 0; i < query.fields.size(); ++i)
      out += fmt::format("      {}: {}\n", collection.fields[i].name, yaml_text(query.fields[i]));
    if (collection.rows.path.empty()) out += people_terms(source, proposal, collection.rows.table);
  }
  return out;
}

}  // namespace holdfast::importer::draft
