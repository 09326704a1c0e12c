// Whether the app waits for a session of the mirror.
#include <fmt/format.h>

#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// A short transaction ends by itself, so the locks are read only for a longer one. The start of the session tells it
/// from a later one with the same process id.
constexpr std::string_view kIsInTheWay = R"(
  SELECT CASE WHEN xact_start < now() - interval '500ms' OR state = 'disabled' THEN EXISTS (
    SELECT FROM pg_locks w WHERE NOT granted AND ($3 OR locktype NOT IN ('transactionid', 'tuple'))
      AND a.pid = ANY (pg_blocking_pids(w.pid))) END
  FROM pg_stat_get_activity($1) a WHERE backend_start = $2)";

}  // namespace

Result<SourceEngine::SessionName> PostgresEngine::name_session(Connection& watched) const {
  HF_TRY(const auto session, watched.query("SELECT pid, backend_start FROM pg_stat_get_activity(pg_backend_pid())"));
  return SessionName{session.at(0)[0].value_or(""), session.at(0)[1].value_or("epoch")};
}

Result<SourceEngine::SessionState> PostgresEngine::inspect_session(Connection& other, const SessionName& session,
                                                                   bool counts_row_locks) const {
  HF_TRY(const auto rows, other.query(fmt::format("SELECT ({}), {}", kIsInTheWay, kMatchesStandbyNames),
                                      {session[0], session[1], counts_row_locks ? "t" : "f"}));
  SessionState out{is_true(rows.at(0)[0])};
  if (is_true(rows.at(0)[1])) {
    out.replication_hazard = {Code::unavailable, "mirror.prerequisites", other.display(),
                              "synchronous_standby_names now matches the mirror; list the standbys by name"};
  }
  return out;
}

Result<void> PostgresEngine::end_session(Connection& other, const SessionName& session) const {
  // A session that is blocked in sending its rows does not react to a cancellation.
  HF_CHECK(other.query("SELECT pg_terminate_backend($1)", {session.front()}));
  return {};
}

}  // namespace holdfast::mirror
