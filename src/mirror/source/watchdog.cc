#include "mirror/source/watchdog.h"

#include <condition_variable>

namespace holdfast::mirror {
namespace {

constexpr std::chrono::milliseconds kInspectionInterval{250};

}  // namespace

Result<std::unique_ptr<Watchdog>> Watchdog::start(const Mapping& mapping, Connection& watched, YieldsTo yields_to) {
  HF_TRY(const auto session, engine_of(watched).name_session(watched));
  HF_TRY(Connection connection, connect_to_source(mapping));
  std::unique_ptr<Watchdog> out(new Watchdog(std::move(connection)));
  out->thread_ = std::jthread([self = out.get(), session, yields_to](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any timer;
    while (!timer.wait_for(lock, stop, kInspectionInterval, [&] { return stop.stop_requested(); })) {
      // A shutdown ends the ordinary sessions first, and then waits for the replication connections.
      if (auto inspected = self->inspect(session, yields_to); !inspected)
        return self->refuse_replication(inspected.error());
    }
  });
  return out;
}

Result<void> Watchdog::inspect(const SourceEngine::SessionName& session, YieldsTo yields_to) {
  const SourceEngine& engine = engine_of(connection_);
  HF_TRY(const auto state, engine.inspect_session(connection_, session, yields_to == YieldsTo::row_locks_too));
  if (state.replication_hazard) refuse_replication(*state.replication_hazard);
  if (!state.is_in_the_way) return {};
  has_yielded_ = true;
  return engine.end_session(connection_, session);
}

void Watchdog::refuse_replication(Error why) {
  const std::lock_guard lock(mutex_);
  replication_ = std::unexpected(std::move(why));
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
