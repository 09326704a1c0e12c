#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <span>

#include "base/clock.h"
#include "ledger/snapshot_io.h"
#include "ledger/subjects/chunked.h"

namespace holdfast::ledger {

/// Tells a recipient that somebody whom it received was erased (GDPR 19).
struct Notice {
  std::uint64_t entry = 0;  ///< the index of the erasure.done
  Pseudonym subject;
  UnixMillis erased = 0, due = 0;
};

/// The notices that one recipient has not acknowledged, oldest first. A recipient may let millions pile up, so no
/// query walks the queue.
class NoticeQueue {
 public:
  std::size_t size() const { return all_.size() - first_; }
  bool empty() const { return size() == 0; }
  const Notice& operator[](std::size_t i) const { return all_[first_ + i]; }
  const Notice& front() const { return (*this)[0]; }

  /// Neither its entry nor its time of erasure may precede those of the last notice.
  void push_back(const Notice& notice);
  /// Removes the notices up to and including the entry `through`.
  void pop_through(std::uint64_t through);
  /// Removes these notices, which must be in the queue and ascending. It moves each older notice that stays.
  void remove(std::span<const std::uint64_t> entries);
  /// How many pop_through() would remove.
  std::size_t count_through(std::uint64_t through) const;
  const Notice* find(std::uint64_t entry) const;  ///< null if it is not in the queue
  bool contains(std::uint64_t entry) const { return find(entry) != nullptr; }
  std::size_t count_overdue(UnixMillis now) const;
  UnixMillis earliest_due() const;  ///< the queue must not be empty

  void encode(SnapshotWriter& out) const;
  void decode(SnapshotReader& in);  ///< into an empty one

 private:
  void drop_deadlines(std::size_t count);  ///< of the oldest notices
  void advance_to(std::size_t first);

  Chunked<Notice> all_;
  std::size_t first_ = 0;  ///< those before it are acknowledged
  /// The deadlines by the time that was allowed. Each list is therefore sorted. None is empty.
  std::map<UnixMillis, std::deque<UnixMillis>> deadlines_;
};

}  // namespace holdfast::ledger
