#include "mirror/source/watchdog.h"

#include <fmt/format.h>

#include <condition_variable>

namespace holdfast::mirror {
namespace {

constexpr std::chrono::milliseconds kInspectionInterval{250};

/// A short transaction ends by itself, so the locks are read only for a longer one. The start of the session tells it
/// from a later one with the same process id.
constexpr std::string_view kIsInTheWay = R"(
  SELECT CASE WHEN xact_start < now() - interval '500ms' OR state = 'disabled' THEN EXISTS (
    SELECT FROM pg_locks w WHERE NOT granted AND ($3 OR locktype NOT IN ('transactionid', 'tuple'))
      AND a.pid = ANY (pg_blocking_pids(w.pid))) END
  FROM pg_stat_get_activity($1) a WHERE backend_start = $2)";

}  // namespace

Result<std::unique_ptr<Watchdog>> Watchdog::start(const Mapping& mapping, Connection& watched, YieldsTo yields_to) {
  HF_TRY(const auto session, watched.query("SELECT pid, backend_start FROM pg_stat_get_activity(pg_backend_pid())"));
  HF_TRY(Connection connection, connect_to_source(mapping));
  std::unique_ptr<Watchdog> out(new Watchdog(std::move(connection)));
  const std::vector<std::string> parameters{session.at(0)[0].value_or(""), session.at(0)[1].value_or("epoch"),
                                            yields_to == YieldsTo::row_locks_too ? "t" : "f"};
  out->thread_ = std::jthread([self = out.get(), parameters](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any timer;
    while (!timer.wait_for(lock, stop, kInspectionInterval, [&] { return stop.stop_requested(); })) {
      // A shutdown ends the ordinary sessions first, and then waits for the replication connections.
      if (auto inspected = self->inspect(parameters); !inspected) return self->refuse_replication(inspected.error());
    }
  });
  return out;
}

Result<void> Watchdog::inspect(const std::vector<std::string>& parameters) {
  HF_TRY(const auto rows,
         connection_.query(fmt::format("SELECT ({}), {}", kIsInTheWay, kMatchesStandbyNames), parameters));
  if (rows.at(0)[1] == "t") {
    refuse_replication({Code::unavailable, "mirror.prerequisites", connection_.display(),
                        "synchronous_standby_names now matches the mirror; list the standbys by name"});
  }
  if (rows.at(0)[0] != "t") return {};
  has_yielded_ = true;
  // A session that is blocked in sending its rows does not react to a cancellation.
  HF_CHECK(connection_.query("SELECT pg_terminate_backend($1)", {parameters.front()}));
  return {};
}

void Watchdog::refuse_replication(Error why) {
  const std::lock_guard lock(mutex_);
  replication_ = tl::unexpected(std::move(why));
}

Error Watchdog::explain(Error error) const {
  if (!has_yielded_ || error.code != Code::unavailable) return error;
  return {Code::unavailable, "mirror.yielded", "",
          "the app waited for a lock, as in a migration, so this gave way and must run again"};
}

Result<void> Watchdog::check_replication() const {
  const std::lock_guard lock(mutex_);
  return replication_;
}

}  // namespace holdfast::mirror
