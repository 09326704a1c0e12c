// Carries erasures in both directions: from the app to the vault, and from the vault's notices to the app.
#pragma once

#include <deque>

#include "mirror/state/people.h"
#include "mirror/sync/table_sync.h"

namespace holdfast::mirror {

class Erasures {
 public:
  Erasures(State& state, VaultClient& vault, const Mapping& mapping)
      : state_(state), vault_(vault), mapping_(mapping) {}

  // ---- to the vault
  bool has_deleted_people();
  /// Call it only between transactions. It looks for each deleted person once more, and erases them unless they are
  /// too many, or may have gone with somebody else. `check` runs before anything becomes final.
  Result<void> erase_deleted(std::deque<TableSync>& tables, UnixMillis current_at,
                             const std::function<Result<void>()>& check);
  /// Completes the erasures that have become final, also after a crash.
  Result<void> finish_erasing();
  /// Notes what the vault has and the state does not, as after an earlier import or a restore. A copy then claims what
  /// the database still has.
  Result<void> adopt_records(const RowSource& source, const std::function<Result<void>()>& between_pages);

  // ---- to the app
  /// `check` runs before the notices are used, because a restore makes their numbers mean something else.
  Result<void> receive_notices(const std::function<Result<void>()>& check);
  /// Asks the vault about everybody, because the state may be older than the acknowledgement of their notice.
  Result<void> find_past_requests(std::chrono::milliseconds erase_within);
  /// Starts the app's hook for those who wait for it, and records its results. It does not block. A request
  /// waits until it is older than `files_known_at`, because afterwards no row names the person's files.
  Result<void> run_hooks(UnixMillis files_known_at);
  /// Those whose hook has yet to run.
  std::vector<std::string> requests_since(UnixMillis time);

 private:
  void approve(Leaving leaving, std::string_view pause);
  void approve_requests();
  bool is_app_erasing(UnixMillis current_at);
  void begin_check(const std::string& id, UnixMillis erased);
  void note_request(const std::string& id, UnixMillis erased, UnixMillis due);

  State& state_;
  VaultClient& vault_;
  const Mapping& mapping_;
  UnixMillis hook_ended_at_ = now();
  std::vector<std::string> in_hook_;
  std::future<std::vector<Result<void>>> hook_;
};

}  // namespace holdfast::mirror
