#include "importer/observe/trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "importer/draft/catalogues.h"
#include "importer/draft/erasure_sql.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/uploads.h"
#include "importer/observe/files.h"

namespace holdfast::importer::observe {
namespace {

Result<std::vector<std::string>> select_texts(sql::Connection& connection, const SourceTable& table,
                                              const std::string& value) {
  HF_TRY(const std::vector<Row> rows,
         query_leniently(connection, fmt::format("SELECT {} FROM {} t", value, draft::sql_name(table))));
  std::vector<std::string> out;
  for (const Row& row : rows) {
    if (row.front()) out.push_back(*row.front());
  }
  return out;
}

/// Those of `files` that the mapping's expressions name now.
Result<std::vector<std::string>> named_files(sql::Connection& connection, const Source& source,
                                             const draft::Proposal& proposal, const std::vector<std::string>& files) {
  std::vector<std::string> out;
  for (const draft::Owned& rows : proposal.owned) {
    const SourceTable& table = source.tables[rows.table];
    for (const draft::SeenUpload& upload : table.seen_uploads) {
      HF_TRY(const std::vector<std::string> paths, select_texts(connection, table, upload.path));
      for (const std::string& path : paths)
        std::ranges::copy(files_at(files, upload.folder + "/" + path, upload.is_prefix, upload.variants),
                          std::back_inserter(out));
    }
    if (table.seen_uploads.empty() || rows.path.empty()) continue;
    for (const draft::UploadList& each : draft::upload_lists(table, rows.path.front().columns)) {
      HF_TRY(const std::vector<std::string> lists, select_texts(connection, table, each.list));
      const std::string text = fmt::to_string(fmt::join(lists, "\n"));
      std::ranges::copy_if(files_at(files, table.seen_uploads.front().folder, true), std::back_inserter(out),
                           [&text](const std::string& file) {
                             return text.find(file.substr(file.rfind('/') + 1) + '"') != std::string::npos;
                           });
    }
  }
  return out;
}

/// Copies the tables that a rollback would not restore, such as MyISAM's. Returns the copies' names by theirs.
/// Call it outside the transaction, whose rollback would empty the copies.
Result<std::map<std::string, std::string>> copy_untransacted(sql::Connection& connection, const Source& source) {
  std::map<std::string, std::string> out;
  if (connection.engine() != sql::Engine::mysql) return out;
  HF_TRY(const std::vector<Row> rows,
         query_leniently(connection,
                         "SELECT CAST(table_name AS CHAR) FROM information_schema.tables WHERE "
                         "table_schema = database() AND engine <> 'InnoDB'"));
  for (const Row& row : rows) {
    const std::string name = draft::sql_identifier(sql::Engine::mysql, draft::text_at(row, 0));
    const auto is_this = [&](const SourceTable& table) { return is_recorded(table) && draft::sql_name(table) == name; };
    if (std::ranges::none_of(source.tables, is_this)) continue;
    const std::string copy = fmt::format("holdfast_trial_{}", out.size());
    HF_CHECK(query_leniently(connection, fmt::format("CREATE TEMPORARY TABLE {} AS SELECT * FROM {}", copy, name)));
    out[name] = copy;
  }
  return out;
}

Result<void> run_erasure(sql::Connection& connection, const Source& source, const std::vector<std::string>& statements,
                         const People& people) {
  const std::string id(cell_text(people.rows[1], source.tables[people.table].primary_key.front()));
  for (const std::string& statement : statements) HF_CHECK(connection.query(statement, {id}));
  if (!source.is_mysql()) HF_CHECK(connection.query("SET CONSTRAINTS ALL IMMEDIATE"));
  return {};
}

/// The states omit a large table, so only `targets`, the tables that the statements change, show whether the erasure
/// can have changed it.
bool may_have_changed(const std::string& table, const TrialStates& states, const std::set<std::string>& targets) {
  const auto before = states.before.tables.find(table), after = states.after.tables.find(table);
  if (before != states.before.tables.end() && after != states.after.tables.end())
    return before->second.rows != after->second.rows;
  return targets.contains(table);
}

}  // namespace

Result<TrialResult> try_erasure(sql::Connection& connection, const Source& source, const draft::Proposal& proposal,
                                const Recording& recording, const People& people, const Volumes& volumes) {
  std::vector<std::string> statements;
  std::set<std::string> targets;
  for (const draft::ErasureStep& step : draft::erasure_steps(source, proposal, people.table)) {
    if (step.sql.empty() || step.needs_confirmation) continue;
    statements.push_back(step.sql);
    for (const std::size_t at : step.changed_tables) targets.insert(draft::sql_name(source.tables[at]));
  }
  TrialStates states;
  HF_TRY(const auto copies, copy_untransacted(connection, source));
  if (!copies.empty()) {
    // With GTIDs, MySQL refuses to log a transaction that writes both kinds of table. An app's own account lacks the
    // privilege, and succeeds on other servers.
    const auto unlogged = query_leniently(connection, "SET sql_log_bin = 0");
    if (!unlogged && unlogged.error().code != Code::refused) return std::unexpected(unlogged.error());
  }
  // The app goes on writing, and its changes must not count as the erasure's.
  HF_CHECK(connection.query(source.is_mysql() ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ"));
  HF_TRY(states.before, read_state(connection, source, volumes));
  const SourceTable& accounts = source.tables[people.table];
  if (!rows_in(states.before, accounts).contains(identity_of(accounts, people.rows[1])))
    return TrialResult{.failure = "the account no longer exists"};
  HF_TRY(states.named_before, named_files(connection, source, proposal, states.before.files));
  const Result<void> erased = [&]() -> Result<void> {
    HF_CHECK(run_erasure(connection, source, statements, people));
    HF_TRY(states.after, read_state(connection, source, {}));
    HF_TRY(states.named_after, named_files(connection, source, proposal, states.before.files));
    return {};
  }();
  HF_CHECK(query_leniently(connection, "ROLLBACK"));
  for (const auto& [name, copy] : copies) {
    if (erased && !may_have_changed(name, states, targets)) continue;
    HF_CHECK(query_leniently(connection, "DELETE FROM " + name));
    HF_CHECK(query_leniently(connection, fmt::format("INSERT INTO {} SELECT * FROM {}", name, copy)));
  }
  if (!erased) return TrialResult{.failure = erased.error().what};
  return judge_trial(source, proposal, recording, people, states);
}

}  // namespace holdfast::importer::observe
