#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "evidence/formats/entry.h"
#include "ledger/subjects/notice_queue.h"
#include "ledger/subjects/numbers.h"

namespace holdfast::ledger {

/// What a recipient has not acknowledged.
struct NoticeBacklog {
  std::string party;
  std::uint64_t waiting = 0, overdue = 0;
  UnixMillis due = 0;  ///< the earliest
};

/// Who received whom by flows with `erase-within`, and the notices that follow from erasures. All of it follows from
/// the log, so a trustee can hold no notice back.
class Notices {
 public:
  void on_release(const std::string& party, std::chrono::seconds within, const Pseudonym& subject);
  void on_erasure(std::uint64_t index, const Pseudonym& subject, UnixMillis at);
  /// Errors: not_found "notice.unknown"; conflict "notice.count".
  Result<void> may_acknowledge(std::string_view party, const evidence::NoticesAcknowledged& said) const;
  void acknowledge(std::string_view party, std::uint64_t through);

  /// Oldest first.
  const NoticeQueue& waiting(std::string_view party) const;
  /// How many wait up to and including the entry `through`.
  std::uint64_t count(std::string_view party, std::uint64_t through) const;
  /// Of each party for which any wait, by name.
  std::vector<NoticeBacklog> backlogs(UnixMillis now) const;

  /// Visits everybody whose erasure would cause a notice; a subject appears once for each recipient and deadline.
  void visit_received(const std::function<void(const Pseudonym&)>& visit) const;

  bool empty() const { return recipients_.empty(); }
  void encode(SnapshotWriter& out) const;
  void decode(SnapshotReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote

 private:
  struct Recipient {
    /// By the seconds that were agreed at the release: a later agreement takes no duty away.
    std::map<std::uint64_t, Numbers> received;
    NoticeQueue waiting;
  };
  std::map<std::string, Recipient, std::less<>> recipients_;
};

}  // namespace holdfast::ledger
