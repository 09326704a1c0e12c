// Statements that write tables of MyISAM, Aria and other engines that ignore ROLLBACK.
#include <fmt/format.h>

#include "base/ascii.h"
#include "base/plain.h"
#include "importer/mysql/statement.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/mysql/engine.h"
#include "mirror/mysql/simple_write.h"
#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror::mysql {
namespace {

bool names_any(std::string_view sql, const std::set<std::string>& tables) {
  return std::ranges::any_of(tables, [&](const std::string& table) { return has_word(sql, table); });
}

bool is_read(const std::string& sql) { return ascii_lower(sql).starts_with("select "); }

std::unexpected<Error> refuse_irreversible(const Connection& source, const std::string& why) {
  return fail(Code::invalid, "mirror.prerequisites", source.display(), to_plain(why, "\n"));
}

/// MySQL hides triggers from a user without the privilege. MariaDB hides only their text.
Result<bool> sees_triggers(Connection& source) {
  if (source.mysql().is_mariadb()) return true;
  HF_TRY(const auto grants, source.query("SHOW GRANTS"));
  return std::ranges::any_of(grants, [&](const Row& row) {
    std::string grant = row[0].value_or("");
    std::erase_if(grant, [](char c) { return c == '"' || c == '`' || c == '\\'; });
    const std::size_t on = std::min(grant.find(" ON *.* TO "), grant.find(" ON " + source.database() + ".* TO "));
    return on != std::string::npos && (has_word(grant.substr(0, on), "TRIGGER") || grant.starts_with("GRANT ALL "));
  });
}

/// Follows the triggers, views and procedures that `sql` may set off. Nothing could show or undo what they write to
/// one of `tables`.
Result<void> refuse_indirect_writes(Connection& source, std::string sql, const std::set<std::string>& tables) {
  constexpr const char* kHidden = R"(
    SELECT CAST(event_object_table AS CHAR), CAST(action_statement AS CHAR), 'trigger' FROM information_schema.triggers
    WHERE event_object_schema = DATABASE()
    UNION ALL SELECT CAST(table_name AS CHAR), CAST(view_definition AS CHAR), 'view' FROM information_schema.views
    WHERE table_schema = DATABASE()
    UNION ALL SELECT CAST(routine_name AS CHAR), CAST(routine_definition AS CHAR), 'routine'
    FROM information_schema.routines WHERE routine_schema = DATABASE())";
  HF_TRY(const bool is_visible, sees_triggers(source));
  HF_TRY(auto objects, source.mysql().query_leniently(kHidden));
  HF_TRY(const std::string account, read_account(source));
  const auto needs_privilege = [&] {
    return refuse_irreversible(source,
                               fmt::format("{} ignores ROLLBACK, so the mirror must see what could write it. An "
                                           "administrator must apply this first:\n"
                                           "GRANT TRIGGER, SHOW VIEW ON `{}`.* TO {};\n",
                                           *tables.begin(), source.database(), account));
  };
  if (!is_visible) return needs_privilege();
  const auto is_named = [&sql](const Row& object) { return has_word(sql, object[0].value_or("")); };
  for (auto each = std::ranges::find_if(objects, is_named); each != objects.end();
       each = std::ranges::find_if(objects, is_named)) {
    const std::string name = each->at(0).value_or(""), text = each->at(1).value_or(""), kind = each->at(2).value_or("");
    if (text.empty() && kind != "routine") return needs_privilege();
    if (text.empty() || tables.contains(name) || names_any(text, tables)) {
      return refuse_irreversible(
          source,
          fmt::format("the {} {}{} may write a table that ignores ROLLBACK, so the mirror could undo neither a "
                      "preview nor harm to somebody else. Erase by 'url' or 'program', or convert such tables, "
                      "as in: ALTER TABLE `{}` ENGINE = InnoDB",
                      kind, kind == "trigger" ? "on " : "", name, tables.contains(name) ? name : *tables.begin()));
    }
    sql += " " + text;
    objects.erase(each);
  }
  return {};
}

/// An UPDATE removes a person only by a column that says who exists.
bool may_remove_people(const SimpleWrite& write, const CollectionMapping& people, const Table& table) {
  const std::string decisive = people.subject + " " + people.deleted_when + " " + people.anonymised_when;
  return write.assignments.empty() || std::ranges::any_of(table.columns, [&](const Column& column) {
           return has_word(decisive, column.name) && has_word(write.assignments, column.name);
         });
}

}  // namespace

Result<std::set<std::string>> list_tables_without_rollback(Connection& source) {
  HF_TRY(const auto rows, source.mysql().query_leniently(R"(
    SELECT table_name FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine
    WHERE table_schema = DATABASE() AND e.transactions <> 'YES' AND table_type <> 'SEQUENCE')"));
  std::set<std::string> out;
  for (const Row& row : rows) out.insert(row[0].value_or(""));
  return out;
}

Result<std::vector<bool>> MysqlEngine::find_irreversible(Connection& source,
                                                         std::span<const std::string> statements) const {
  HF_TRY(const auto tables, list_tables_without_rollback(source));
  if (!tables.empty()) HF_CHECK(refuse_indirect_writes(source, fmt::to_string(fmt::join(statements, " ")), tables));
  std::vector<bool> out;
  for (const std::string& sql : statements) {
    const auto write = parse_simple_write(sql);
    out.push_back(!is_read(sql) && names_any(write ? write->table : sql, tables));
  }
  return out;
}

/// The statement holds the table's lock while it runs, so the added condition leaves no time for a change.
Result<std::string> MysqlEngine::confine_to_person(const SqlErasure& erasure, const std::string& statement) const {
  Connection& database = erasure.database;
  const auto write = parse_simple_write(statement);
  std::string out = statement;
  for (const CollectionMapping& people : erasure.mapping.people()) {
    const Table& table = erasure.catalogue.at(people.table);
    const std::string name = bare_name(database, table);
    // Nothing says which table is behind a view.
    if (!table.is_view && !has_word(write ? write->table : statement, name)) continue;
    if (!write || table.key.empty()) {
      return fail(
          Code::conflict, "mirror.erase.guard", "",
          to_plain(fmt::format("a statement cannot be rolled back, and may remove people from {}. It needs a "
                               "table with a primary key, and the form DELETE FROM … WHERE or UPDATE … SET … WHERE",
                               name)));
    }
    if (!may_remove_people(*write, people, table)) continue;
    const std::string joins = joins_sql(erasure.catalogue, people);
    const std::string is_own =
        people.id_prefix == erasure.people.id_prefix ? is_id_sql(enclosed(people.subject)) : "false";
    HF_TRY(const std::string rows,
           importer::mysql::with_exact_id(write->select_rows(), erasure.id, database.mysql().collation()));
    HF_TRY(const auto others, database.query(fmt::format("SELECT count(*) FROM ({}) t{} WHERE {} IS NOT TRUE AND {}",
                                                         rows, joins, is_own, is_kept_sql(people)),
                                             {erasure.id}));
    if (const std::int64_t count = to_number(others.at(0)[0]); count > 0) return harm_to_others(count, people);
    // MySQL reads the table that it changes only from a copy, which DISTINCT forces.
    out = fmt::format("{}({}) AND ({}) IN (SELECT * FROM (SELECT DISTINCT {} FROM {} t{} WHERE {}) holdfast_own)",
                      statement.substr(0, statement.rfind(write->where)), write->where,
                      key_columns_sql(table, write->alias), key_columns_sql(table, "t"), table.name, joins, is_own);
  }
  return out;
}

}  // namespace holdfast::mirror::mysql
