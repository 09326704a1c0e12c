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

Result<void> MysqlEngine::run_deferring(Connection& source, std::span<const std::string> statements,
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
