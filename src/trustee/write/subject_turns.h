// Lets the writers of one subject take turns, so that they do not overtake each other's drafts.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "base/bytes.h"

namespace holdfast::trustee {

/// Thread-safe. Imports and background work take no turn, so a draft can still be stale.
class SubjectTurns {
 public:
  /// The turn ends when this is dropped.
  using Turn = std::shared_ptr<void>;

  /// Null if another writer has the turn.
  Turn try_take(const LockerId& locker);
  /// Calls `granted` with the turn, at once or from the thread of the writer before.
  void wait(const LockerId& locker, std::function<void(Turn)> granted);
  /// Blocks. Null after a second, so that the caller can notice a shutdown.
  Turn take(const LockerId& locker);
  /// True if somebody waits for this turn.
  bool is_awaited(const LockerId& locker);

 private:
  Turn turn_of(const LockerId& locker);
  void pass_on(const LockerId& locker);

  std::mutex mutex_;
  std::unordered_map<LockerId, std::list<std::function<void(Turn)>>, FixedHasher> waiting_;  ///< has each busy subject
};

}  // namespace holdfast::trustee
