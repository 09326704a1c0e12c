#include "importer/draft/mirror_mapping.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/syntax/yaml.h"
#include "base/json.h"
#include "base/plain.h"
#include "importer/draft/administrators.h"
#include "importer/draft/erasure_sql.h"
#include "importer/draft/import_query.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/uploads.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

using agreement::yaml_text;

/// Whether a flag means that the person is gone for good is the user's decision, so the line is a comment.
std::string soft_delete_hint(const SourceTable& table) {
  for (const SourceColumn& column : table.columns) {
    if (!any_listed(split_words(column.name), "deleted delete deleteat deletedat discarded removed erased deactivated"))
      continue;
    // A zero date is not null.
    const bool may_be_zero = table.is_mysql() && is_listed(column.sql_type, "date timestamp timestamptz");
    const std::string_view test = column.type == FieldType::boolean   ? ""
                                  : column.type == FieldType::integer ? " <> 0"
                                  : may_be_zero                       ? " > '1000-01-01'"
                                                                      : " IS NOT NULL";
    return fmt::format("      # deleted-when: {}  # if this means gone for good\n",
                       yaml_text(fmt::format("t.{}{}", sql_identifier(table.engine, column.name), test)));
  }
  return "";
}

std::string erase_statements(const Source& source, const Proposal& proposal, std::size_t people) {
  std::string out, last_note;
  for (const ErasureStep& step : erasure_steps(source, proposal, people)) {
    if (!step.note.empty() && step.note != last_note) out += fmt::format("          # {}\n", to_plain(step.note));
    last_note = step.note;
    if (step.sql.empty()) continue;
    if (step.needs_confirmation || step.sql.starts_with("UPDATE") || source.is_mysql()) {
      out += fmt::format("          {}- {}\n", step.needs_confirmation ? "# " : "", yaml_text(step.sql));
      continue;
    }
    out += "          - |";
    for (const char c : "\n" + step.sql) out += c == '\n' ? std::string("\n            ") : std::string(1, c);
    out += '\n';
  }
  return out;
}

std::string erase_term(const Source& source, const Proposal& proposal, std::size_t table) {
  return "      # Beside it, clean-up removes what the app's deletion leaves:\n"
         "      #   clean-up: [\"DELETE FROM TABLE_NAME WHERE user_id = $1\"]\n"
         "      # The SQL below follows only foreign keys, --observe, --owner and --erase. $1 is the person's id. It "
         "is\n"
         "      # rolled back if it would remove another person. See what it would do with: holdfast mirror preview "
         "ID\n"
         "      erase:\n        sql:\n" +
         erase_statements(source, proposal, table);
}

std::string people_terms(const Source& source, const Proposal& proposal, std::size_t table, bool is_confined) {
  const std::string& prefix = std::ranges::find(proposal.people, table, &PersonTable::table)->id_prefix;
  return fmt::format(
      "    people:\n{}{}"
      "      # REVIEW: this runs when a person is erased in the vault. Prefer the app's own deletion, because SQL\n"
      "      # misses its uploaded files, caches and counters. Braces take any column of the person's row:\n"
      "      #   erase: {{url: \"http://{}:8000/users/{{username}}\", method: DELETE, token-file: FILE}}\n{}{}",
      prefix.empty() ? "" : "      id-prefix: " + yaml_text(prefix) + "\n", soft_delete_hint(source.tables[table]),
      is_confined ? "CONTAINER" : "localhost",
      fmt::format("      #   erase: {{program: [/path/to/app, delete-user, \"{{username}}\"]{}}}\n",
                  is_confined ? ", container: CONTAINER" : ""),
      erase_term(source, proposal, table));
}

std::string staff_terms(const std::optional<StaffSql>& staff, std::size_t table) {
  if (!staff || staff->table != table) return "";
  return fmt::format(
      "      # REVIEW: 'when' must cover every role that can read other people's data. Prefer to grant a read-only "
      "one.\n"
      "      # The mirror only lists these accounts, until the agreement gives the app's workload the term 'staff'.\n"
      "      staff:\n        when: {}\n        grant: {}\n        revoke: {}\n",
      yaml_text(staff->when), yaml_text(staff->grant), yaml_text(staff->revoke));
}

/// Names the folders in which the test accounts' files were found.
class Stores {
 public:
  const std::string& name_of(const std::string& folder) {
    const auto [each, is_new] = by_folder_.emplace(folder, "");
    if (is_new) each->second = names_.take(folder.substr(folder.rfind('/') + 1), "store");
    return each->second;
  }
  std::string terms() const {
    std::string out;
    for (const auto& [folder, name] : by_folder_)
      out += fmt::format("  {}: {{{}: {}}}\n", name, folder.starts_with('/') ? "folder" : "s3", yaml_text(folder));
    return out.empty() ? out : "stores:\n" + out;
  }

 private:
  Names names_;
  std::map<std::string, std::string> by_folder_;
};

struct FileTerms {
  std::string seen, guessed;  ///< The mirror removes mapped files, so the guessed ones are comments.
  std::string text() const {
    return seen.empty() && guessed.empty() ? "" : (seen.empty() ? "    # files:\n" : "    files:\n") + seen + guessed;
  }
};

FileTerms file_terms(const SourceTable& table, const ProposedCollection& collection, Stores& stores) {
  FileTerms out;
  Names names;
  const auto has_key = [&](const std::string& key) {
    return key.empty() || !collection.is_divided || std::ranges::count(collection.file_keys, key) > 0;
  };
  for (const SeenUpload& each : table.seen_uploads) {
    const auto& kind = each.kind;
    if (kind && !has_key(kind->value)) continue;
    out.seen += fmt::format("      {}: {{store: {}, {}: {}{}}}\n",
                            names.take(kind ? kind->value : stores.name_of(each.folder), "file"),
                            stores.name_of(each.folder), each.is_prefix ? "prefix" : "path", yaml_text(each.path),
                            each.variants.empty() ? "" : ", variants: " + yaml_text(each.variants));
  }
  for (const UploadColumn& each : upload_columns(table)) {
    if (!has_key(each.key) || is_decided(table, each)) continue;
    out.guessed += fmt::format("    #   {}: {{store: uploads, path: {}}}  # {}\n",
                               names.take(each.key.empty() ? table.columns[each.column].name : each.key, "file"),
                               yaml_text(each.path), each.note);
  }
  const Path& owner = collection.rows.path;
  for (const auto& [key, list, steps, relative_to] :
       upload_lists(table, owner.empty() ? Columns() : owner.front().columns)) {
    if (!has_key(key)) continue;
    // The files that lie beside an observed one are in its store.
    const bool is_seen = !relative_to.empty() && table.seen_uploads.size() == 1 &&
                         table.seen_uploads.front().path.find("||") == std::string::npos;
    (is_seen ? out.seen : out.guessed) += fmt::format(
        "    {}  {}: {{store: {}, list: {}, names: {}{}}}  # {}\n", is_seen ? "" : "# ", names.take(key, "files"),
        is_seen ? stores.name_of(table.seen_uploads.front().folder) : "uploads", yaml_text(list), yaml_text(steps),
        relative_to.empty() ? "" : ", relative-to: " + yaml_text(relative_to),
        relative_to.empty() ? "check the folder" : "beside the original file");
  }
  return out;
}

constexpr std::string_view kStoresHint =
    "# REVIEW: some columns seem to name uploaded files. For an erasure to remove them, name their store and\n"
    "# uncomment each 'files' that is right, and check the paths with: holdfast mirror preview ID\n"
    "# List the other columns under 'ignore-tables', as TABLE.COLUMN. The mirror starts once each is decided.\n";
constexpr std::string_view kCopyHint =
    "# For exports, also add a field of the type 'file' to the agreement, and name it with 'copy-to'.\n";
constexpr std::string_view kExampleStore =
    "# stores:\n"
    "#   uploads: {folder: /path/to/uploads}  # or {s3: BUCKET_URL, region: REGION, credentials-file: FILE}\n";

std::string stores_terms(const Stores& stores, bool has_guesses) {
  const std::string seen = stores.terms();
  if (seen.empty() && !has_guesses) return "";
  return fmt::format("{}{}{}\n", has_guesses ? kStoresHint : "# An erasure removes the files that 'files' names.\n",
                     kCopyHint, seen.empty() ? kExampleStore : seen);
}

/// Only the user declares a table unrelated, because the draft's lack of evidence proves nothing.
std::string unrelated_terms(const Source& source, const Proposal& proposal) {
  std::vector<std::string> declared, apparent;
  for (const SourceTable& table : source.tables) {
    const std::string name =
        table.is_mysql() || table.schema == "public" ? table.name : table.schema + "." + table.name;
    if (table.fate == Fate::unrelated) declared.push_back(yaml_text(name));
    if (std::ranges::count(proposal.coverage.unrelated, table.label) > 0) apparent.push_back(yaml_text(name));
    for (const SourceColumn& column : table.columns) {
      if (column.fate == Fate::unrelated) declared.push_back(yaml_text(name + "." + column.name));
    }
  }
  std::string out = declared.empty() ? "" : fmt::format("ignore-tables: [{}]\n", fmt::join(declared, ", "));
  if (!apparent.empty()) {
    out += fmt::format(
        "# REVIEW: an erasure is 'checked' only if each table is mapped or declared unrelated. The draft found "
        "nothing\n"
        "# personal in these, which proves nothing. Declare those that you know:\n# ignore-tables: [{}]\n",
        fmt::join(apparent, ", "));
  }
  return out.empty() ? out : out + "\n";
}

std::string fate_term(const Source& source, const Owned& rows) {
  const SourceTable& table = source.tables[rows.table];
  if (is_kept(source, rows)) return "    after-erasure: kept\n";
  if (!awaits_decision(table)) return "";
  return fmt::format(
      "    # DECIDE: the law often requires these rows to be kept. Write 'removed' to leave them to the SQL above, or "
      "draft\n"
      "    # again with --erase {}, or with detach.\n    after-erasure: undecided\n",
      shell_word(table.label + "=keep"));
}

std::string source_terms(const Source& source, const std::string& container) {
  const std::string url = container.empty() ? source.url
                                            : fmt::format("{}://{}/{}", source.is_mysql() ? "mysql" : "postgres",
                                                          container, percent_encode(source.name));
  std::string out = fmt::format("source: {}  # {}\n", yaml_text(url),
                                !container.empty()  ? "as this container's superuser. This file is signed and public"
                                : source.is_mysql() ? "the password comes from ?password-file=, ~/.my.cnf or MYSQL_PWD"
                                                    : "the password comes from PGPASSWORD or ~/.pgpass");
  if (source.is_mysql()) return out;
  // A slot's name must be unique among all databases of a server.
  std::string name = ("holdfast_" + Names().take(source.name, "data")).substr(0, 63);
  std::ranges::replace(name, '-', '_');
  return fmt::format("{}name: {}  # of the replication slot and the publication\n", out, name);
}

}  // namespace

std::string write_mapping(const Source& source, const Proposal& proposal, const std::string& zone,
                          const std::string& container) {
  const bool is_confined = !container.empty();
  std::string out;
  bool has_guesses = false;
  Stores stores;
  const std::optional<StaffSql> staff = find_administrators(source, proposal).sql;
  for (const ProposedCollection& collection : proposal.collections) {
    const MirrorQuery query = mirror_query(source, proposal, collection);
    out += fmt::format("  {}:\n    table: {}\n{}", collection.name, yaml_text(query.table),
                       query.joins.empty() ? "" : "    joins:\n");
    for (const auto& [alias, table, on] : query.joins)
      out += fmt::format("      {}: {{table: {}, on: {}}}\n", alias, yaml_text(table), yaml_text(on));
    if (!collection.where.empty()) out += fmt::format("    where: {}\n", yaml_text(collection.where));
    out += fmt::format("    subject: {}\n", yaml_text(query.subject));
    if (collection.key) out += fmt::format("    key: {}\n", yaml_text(query.key));
    if (!query.fields.empty()) out += "    fields:\n";
    for (std::size_t i = 0; i < query.fields.size(); ++i)
      out += fmt::format("      {}: {}\n", collection.fields[i].name, yaml_text(query.fields[i]));
    if (collection.asserts_verified || collection.lacks_verified_mark()) {
      out += fmt::format(
          "      {}{}: \"true\"  # for mail-sign-in, if the app stores only addresses that their owners have "
          "confirmed\n",
          collection.asserts_verified ? "" : "# ", kAssertedMark);
    }
    const FileTerms files = file_terms(source.tables[collection.rows.table], collection, stores);
    has_guesses = has_guesses || !files.guessed.empty();
    out += files.text();
    if (!collection.rows.path.empty()) {
      out += fate_term(source, collection.rows);
      continue;
    }
    out += people_terms(source, proposal, collection.rows.table, is_confined);
    out += staff_terms(staff, collection.rows.table);
  }
  return fmt::format(
      "# Drafted by 'holdfast agreement new', for 'holdfast mirror run'. Expressions are SQL, and the table is called "
      "t.\n"
      "mirror: 1\n{}timezone: {}  # of times without one\n"
      "erasures-per-hour: 100  # more wait for confirmation, in each direction\n\n{}collections:\n{}",
      source_terms(source, container), yaml_text(zone),
      unrelated_terms(source, proposal) + stores_terms(stores, has_guesses), out);
}

}  // namespace holdfast::importer::draft
