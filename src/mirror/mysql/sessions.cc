// Sessions of MySQL: what the server must allow them, and whether the app waits for one.
#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "importer/mysql/statement.h"
#include "mirror/erasure/erase_hook.h"
#include "mirror/mysql/engine.h"

namespace holdfast::mirror::mysql {
namespace {

/// The server does not say for whom a session waits without the performance schema, which is often off.
constexpr const char* kWaitersQuery = R"(
  SELECT max(id <> $1 AND state LIKE 'Waiting for table%'), max(id = $1 AND command <> 'Sleep' AND time >= 1)
  FROM information_schema.processlist)";

constexpr const char* kTransactionsQuery = R"(
  SELECT max(trx_mysql_thread_id <> $1 AND trx_state = 'LOCK WAIT'), max(trx_mysql_thread_id = $1 AND
             (trx_rows_modified > 0 OR trx_rows_locked > 0)),
         max(trx_mysql_thread_id = $1 AND trx_autocommit_non_locking = 0)
  FROM information_schema.innodb_trx)";

std::vector<std::string> all_statements(const Mapping& mapping) {
  std::vector<std::string> out;
  for (const CollectionMapping& people : mapping.people()) {
    std::ranges::copy(numbered_statements(people), std::back_inserter(out));
    if (!people.staff) continue;
    std::ranges::copy(people.staff->grant, std::back_inserter(out));
    std::ranges::copy(people.staff->revoke, std::back_inserter(out));
  }
  return out;
}

std::string account_sql(std::string_view user, std::string_view host) {
  return importer::mysql::quote_literal(user) + "@" + importer::mysql::quote_literal(host);
}

std::string needed_grants(const Mapping& mapping, const std::string& database, const std::string& account) {
  const std::string sql = fmt::format("{}", fmt::join(all_statements(mapping), " "));
  std::string privileges = "SELECT";
  for (const std::string_view command : {"INSERT", "UPDATE", "DELETE"}) {
    if (has_word(sql, command) || (command != "UPDATE" && has_word(sql, "REPLACE INTO")))
      privileges.append(", ").append(command);
  }
  return fmt::format(
      "GRANT {0} ON `{1}`.* TO {2};\n"
      "GRANT PROCESS ON *.* TO {2};  -- to notice a reloaded table, and to give way to the app\n",
      privileges, database, account);
}

/// Returns false if the server denies it.
template <class T>
Result<bool> is_allowed(const Result<T>& probe) {
  if (!probe && probe.error().code == Code::unavailable) return std::unexpected<Error>(probe.error());
  return probe || probe.error().code != Code::refused;
}

}  // namespace

Result<Connection> MysqlEngine::connect(const Mapping& mapping) const {
  auto out = Connection::open(mapping.source);
  if (out || out.error().code != Code::unauthenticated) return out;
  HF_TRY(const auto address, importer::sql::parse_address(mapping.source));
  if (address.user.empty() || address.user == "root") return out;
  const std::string account = account_sql(address.user, "%");
  out.error().what += to_plain(fmt::format("\nIf the user is missing, an administrator must apply this:\n"
                                           "CREATE USER {} IDENTIFIED BY '…';\n{}",
                                           account, needed_grants(mapping, address.database, account)),
                               "\n");
  return out;
}

/// Only a user with SELECT on the whole database learns that a table does not exist.
Result<bool> sees_all_tables(Connection& source) {
  return is_allowed(source.query("SELECT 1 FROM holdfast_checks_its_privileges"));
}

Result<std::string> read_account(Connection& source) {
  HF_TRY(const auto rows, source.query("SELECT CURRENT_USER()"));
  const std::string name = rows.at(0).at(0).value_or("@");
  return account_sql(name.substr(0, name.rfind('@')), name.substr(name.rfind('@') + 1));
}

Result<void> check_server(Connection& source, const Mapping& mapping, bool is_first_run) {
  HF_TRY(const auto settings, source.query("SELECT CAST(@@global.read_only AS CHAR) NOT IN ('0', 'OFF')"));
  std::string steps;
  // A replica's rows can be old, and would then show an erasure as complete.
  if (is_true(settings.at(0).at(0)))
    steps = "-- This server is read-only, as a replica is. Name the primary in the mapping.\n";
  HF_TRY(const bool may_read, sees_all_tables(source));
  HF_TRY(bool has_privileges, is_allowed(source.query("SELECT count(*) FROM information_schema.innodb_trx")));
  for (const std::string& statement : is_first_run ? all_statements(mapping) : std::vector<std::string>()) {
    HF_TRY(const bool may_run, is_allowed(engine_of(source).check_statement(source, statement)));
    has_privileges = has_privileges && may_run;
  }
  if (!may_read || !has_privileges) {
    HF_TRY(const std::string account, read_account(source));
    steps += needed_grants(mapping, source.database(), account);
  }
  if (steps.empty()) return {};
  return fail(Code::invalid, "mirror.prerequisites", source.display(),
              "an administrator must apply this first:\n" + to_plain(steps, "\n"));
}

/// The server has no such counter, so every look counts as a change.
Result<std::string> MysqlEngine::read_write_version(Connection&) const {
  return std::to_string(std::chrono::steady_clock::now().time_since_epoch().count());
}

Result<SourceEngine::SessionName> MysqlEngine::name_session(Connection& watched) const {
  HF_TRY(const auto rows, watched.query("SELECT CONNECTION_ID()"));
  return SessionName{std::to_string(to_number(rows.at(0).at(0)))};
}

/// A short statement ends by itself, but a transaction keeps its locks.
Result<SourceEngine::SessionState> MysqlEngine::inspect_session(Connection& other, const SessionName& session,
                                                                bool counts_row_locks) const {
  HF_TRY(const auto sessions, other.mysql().query_leniently(kWaitersQuery, session));
  const bool has_waiter = is_true(sessions.at(0)[0]), is_slow = is_true(sessions.at(0)[1]);
  if ((has_waiter && is_slow) || (!has_waiter && !counts_row_locks)) return SessionState{has_waiter};
  const auto transactions = other.mysql().query_leniently(kTransactionsQuery, session);
  if (!transactions && importer::sql::is_denied(transactions.error())) return SessionState();
  HF_CHECK(transactions);
  const Row& row = transactions->at(0);
  return SessionState{(has_waiter && is_true(row[2])) || (counts_row_locks && is_true(row[0]) && is_true(row[1]))};
}

Result<void> MysqlEngine::end_session(Connection& other, const SessionName& session) const {
  HF_CHECK(other.query("KILL CONNECTION " + session.front()));
  return {};
}

}  // namespace holdfast::mirror::mysql
