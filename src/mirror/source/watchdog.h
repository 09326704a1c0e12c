// Keeps the mirror out of the app's way, also while the thread that uses the database waits for the vault.
#pragma once

#include <mutex>
#include <thread>

#include "mirror/source/engine.h"

namespace holdfast::mirror {

/// Ends a session that another one waits for. A migration waits for every reader of its table, and all later queries of
/// that table queue behind the migration (PostgreSQL manual, "Explicit Locking").
class Watchdog {
 public:
  enum class YieldsTo : std::uint8_t { migrations, row_locks_too };
  static Result<std::unique_ptr<Watchdog>> start(const Mapping& mapping, Connection& watched,
                                                 YieldsTo yields_to = YieldsTo::migrations);

  /// Replaces the error of the watched connection by unavailable "mirror.yielded", if the watchdog has caused it.
  Error explain(Error error) const;
  /// Fails if PostgreSQL would wait for a replication connection: to shut down, or to confirm the app's commits.
  Result<void> check_replication() const;

 private:
  explicit Watchdog(Connection connection) : connection_(std::move(connection)) {}
  Result<void> inspect(const SourceEngine::SessionName& session, YieldsTo yields_to);
  void refuse_replication(Error why);

  Connection connection_;  ///< only the thread uses it
  std::atomic<bool> has_yielded_ = false;
  mutable std::mutex mutex_;  ///< guards replication_
  Result<void> replication_;
  std::jthread thread_;
};

inline bool has_yielded(const Error& error) { return error.slug == "mirror.yielded"; }

}  // namespace holdfast::mirror
