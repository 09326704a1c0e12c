// Runs a mapping's statements.
#include <fmt/format.h>

#include "base/plain.h"
#include "importer/mysql/statement.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/mysql/engine.h"

namespace holdfast::mirror::mysql {

Result<void> MysqlEngine::check_statement(Connection& source, const std::string& statement) const {
  HF_TRY(const std::string sql, importer::mysql::with_exact_id(statement, "0", source.mysql().collation()));
  HF_CHECK(source.describe(importer::mysql::bind_parameters(sql, std::vector<std::string>{"0"})));
  return {};
}

/// A trigger can write any table, so every one counts.
Result<void> MysqlEngine::check_rollback(Connection& source) const {
  constexpr const char* kTablesQuery = R"(
    SELECT table_name, t.engine FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine
    WHERE table_schema = DATABASE() AND e.transactions <> 'YES' AND table_type <> 'SEQUENCE' ORDER BY 1)";
  HF_TRY(const auto tables, source.mysql().query_leniently(kTablesQuery));
  if (tables.empty()) return {};
  std::string steps;
  for (const Row& table : tables) steps += fmt::format("ALTER TABLE `{}` ENGINE = InnoDB;\n", table[0].value_or(""));
  return fail(Code::invalid, "mirror.prerequisites", source.display(),
              to_plain(fmt::format("{} ignores ROLLBACK, so the mirror could undo neither a preview nor SQL that harms "
                                   "somebody else, and runs none. Erase by 'url' or 'program' alone, or apply:\n{}",
                                   tables[0][1].value_or(""), steps),
                       "\n"));
}

/// Under statement-based logging, InnoDB refuses writes at a lower level of isolation. MySQL cannot time writes out.
Result<void> MysqlEngine::begin_writes(Connection& source, Snapshot, std::chrono::seconds) const {
  HF_CHECK(source.query("START TRANSACTION READ WRITE"));
  return {};
}

/// InnoDB writes the latest rows whatever the snapshot shows. That begins with the first read after this lock.
Result<void> MysqlEngine::lock_account(const SqlErasure& erasure) const {
  HF_TRY(const std::string from, from_sql(erasure.catalogue, erasure.people));
  HF_CHECK(erasure.database.query(
      fmt::format("SELECT 1 FROM {} WHERE {} FOR UPDATE", from, is_id_sql(enclosed(erasure.people.subject))),
      {erasure.id}));
  return {};
}

Result<void> MysqlEngine::run_statements(Connection& source, std::span<const std::string> statements,
                                         const std::string& id) const {
  for (const std::string& statement : statements) {
    HF_TRY(const std::string sql, importer::mysql::with_exact_id(statement, id, source.mysql().collation()));
    HF_CHECK(source.query(sql, {id}));
  }
  return {};
}

/// No counter includes the rows that a cascade deletes.
Result<bool> MysqlEngine::run_if_only_own_row(const SqlErasure&) const { return false; }

}  // namespace holdfast::mirror::mysql
