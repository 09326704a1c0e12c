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
#include "ledger/subjects/outcome.h"

namespace holdfast::ledger {

/// What a recipient has not acknowledged.
struct NoticeBacklog {
  std::string party;
  std::uint64_t waiting = 0, overdue = 0;
  UnixMillis due = 0;  ///< the earliest
};

/// How far one recipient is with one erasure.
struct NoticeProgress {
  std::string party;
  std::optional<UnixMillis> due;   ///< set while the notice waits
  std::optional<Outcome> outcome;  ///< nothing if the party has stated none
};

/// The most notices that one call lists or reports.
inline constexpr std::size_t kNoticesAtOnce = 500;

/// The rules for a report that need no state. invalid "notice.outcome", "notice.list".
Result<Outcome> check_report(const evidence::NoticesReported& said);

/// Who received whom by flows with `erase-within`, and the notices that follow from erasures. All of it follows from
/// the log, so a trustee can hold no notice back.
class Notices {
 public:
  void on_release(const std::string& party, std::chrono::seconds within, const Pseudonym& subject);
  void on_erasure(std::uint64_t index, const Pseudonym& subject, UnixMillis at);
  /// Errors: not_found "notice.unknown"; conflict "notice.count".
  Result<void> may_acknowledge(std::string_view party, const evidence::NoticesAcknowledged& said) const;
  void acknowledge(std::string_view party, std::uint64_t through);
  /// The highest notice that no longer waits; 0 if there is none.
  std::uint64_t last_acknowledged(std::string_view party) const;
  /// True if the notice waits, and does not have this outcome yet.
  bool is_news(std::string_view party, std::uint64_t entry, Outcome outcome) const;
  /// Errors: those of check_report; not_found "notice.unknown".
  Result<void> may_report(std::string_view party, const evidence::NoticesReported& said) const;
  void report(const std::string& party, const evidence::NoticesReported& said);  ///< one that may_report accepts

  /// Of `mirror`, and of each party that has ever stated an outcome. Their plain acknowledgements are not-checked.
  std::vector<OutcomeCounts> outcomes(std::string_view mirror) const;
  /// Of each party that was notified of the erasure.done `entry`, which is about `subject`. `mirror`: as above.
  std::vector<NoticeProgress> progress(std::uint64_t entry, const Pseudonym& subject, std::string_view mirror) const;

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
  /// Call it after decode(). It derives the counts that a snapshot does not store.
  void recount(const Numbers& erased);

 private:
  struct Recipient {
    /// By the seconds that were agreed at the release: a later agreement takes no duty away.
    std::map<std::uint64_t, Numbers> received;
    NoticeQueue waiting;
    std::array<Numbers, kOutcomeWords.size()> reported;  ///< the subjects by each outcome that they have had
    std::uint64_t notified = 0;                          ///< notices since the log began
    std::uint64_t last_acknowledged = 0;
    std::uint64_t incomplete = 0;                        ///< of those that wait

    bool has_received(const Pseudonym& subject) const;
    bool has_reported() const;
    bool was_incomplete(const Pseudonym& subject) const;
    std::uint64_t count_incomplete(std::size_t oldest) const;
  };
  std::map<std::string, Recipient, std::less<>> recipients_;
};

}  // namespace holdfast::ledger
