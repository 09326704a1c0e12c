#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "storage/store.h"

namespace holdfast::storage {

class Snapshot;

struct ListedLocker {
  LockerId id;
  Version version = 0;
  bool operator==(const ListedLocker&) const = default;
};

/// The rest of the port, which every engine gives too: what a store needs that comes from another engine (copy.h), and
/// nobody else.
class MovableStore : public Store {
 public:
  /// As list, with the lockers' versions.
  virtual Result<std::vector<ListedLocker>> list_versions(Shelf, std::optional<LockerId> after,
                                                          std::size_t count) const = 0;
  Result<std::vector<LockerId>> list(Shelf shelf, std::optional<LockerId> after, std::size_t count) const final {
    HF_TRY(const std::vector<ListedLocker> listed, list_versions(shelf, after, count));
    std::vector<LockerId> ids;
    ids.reserve(listed.size());
    for (const ListedLocker& each : listed) ids.push_back(each.id);
    return ids;
  }
  /// As apply, but `expected` is the version that the locker has elsewhere, and gets here, whatever it had. It comes
  /// into being without a put too. 0: more of it follows, and it is not whole before another change says so.
  virtual std::vector<Result<Version>> place(std::span<const LockerChange>) = 0;
  /// Has a journal that nothing was appended to yet begin at `position`, as one does elsewhere that was trimmed. Again
  /// is fine. conflict as append's, also if the journal ends anywhere else.
  virtual Result<void> begin_at(std::string_view journal, std::uint64_t position, std::uint64_t lease) = 0;
  /// How many bytes there is room for, as far as the medium says; nothing: it does not.
  virtual std::optional<std::uint64_t> room() const = 0;
  /// Calls `read` with a snapshot (snapshot.h). A backup waits for it. The default is not isolated from writers.
  virtual Result<void> read_snapshot(const std::function<Result<void>(Snapshot&)>& read);
};

/// Every engine's store is one.
inline MovableStore& movable(Store& store) { return dynamic_cast<MovableStore&>(store); }
inline const MovableStore& movable(const Store& store) { return dynamic_cast<const MovableStore&>(store); }

}  // namespace holdfast::storage
