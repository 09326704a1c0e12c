// Notable events that the rest of the ledger does not keep. src/ledger/findings reads them; no decision depends on
// them.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ledger/governance/custody.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

class Emergencies;
class Orders;
class Workloads;

/// An entry's index and time. The index is 0 if it is not known.
struct LogPosition {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
};

/// One event, or a run of similar ones.
struct Incident {
  /// Snapshots depend on the order. The comments give the meaning of `name`, `detail` and `number`.
  enum class Kind : std::uint8_t {
    adoption,           ///< -, -, version
    replaced_key,       ///< party, new key
    submission,         ///< its hash
    release,            ///< module or workload, -, version
    review,             ///< the emergency's flow, who declared it, releases
    suspension,         ///< target, the order's hash
    resumption,         ///< target
    revocation,         ///< target
    refusals,           ///< party, the last error code, requests
    limit_refusals,     ///< party, flow, requests
    late_notices,       ///< party, -, the most that were overdue; `first` has the deadline
    incomplete,         ///< party, -, erasures
    residue,            ///< likewise
    blocked,            ///< workload, a word of blocked_runs, 1 if a new attempt got no run of its own
    border_passed,      ///< workload
    border_failed,      ///< workload
    snapshot_failed,    ///< workload
    snapshot_restored,  ///< workload, "marked" or nothing, snapshot
    rehearsal_failed,   ///< -, party, backup
    delegation,         ///< party, the order's text
    restore,
    snapshot_test_failed,  ///< workload, -, snapshot
    release_unsaved,       ///< workload, -, version
    unchecked,             ///< the mirror's party, -, erasures
    condition,             ///< a word of conditions.h, party
    workload_access,       ///< workload, operation
    unticketed_rights,     ///< workload, -, accounts
    release_unrehearsed,   ///< workload, -, version
    code_read,             ///< workload, party, the last version
  };
  static constexpr std::size_t kKinds = static_cast<std::size_t>(Kind::code_read) + 1;

  LogPosition first{}, last{};
  std::string name{}, detail{};
  std::uint64_t number = 0;
  std::vector<std::string> signed_by{};
  bool is_open = false;  ///< It lasts until an entry resolves it.
  UnixMillis resolved_at = 0;
};

/// What a run of workload.blocked entries consists of. The word is empty if the attempts are not known, because they
/// were withheld.
namespace blocked_runs {
inline constexpr const char* kAll = "all";  ///< every entry, which is all that the public log shows
inline constexpr const char* kLookups = "lookups";
inline constexpr const char* kConnections = "connections";
}  // namespace blocked_runs

/// The parties to which `next` gives another key, although their old key is not among `signed_by`.
std::vector<std::pair<std::string, std::string>> unsigned_key_changes(const agreement::Plan& before,
                                                                      const agreement::Plan& next,
                                                                      const std::vector<std::string>& signed_by);

/// Each kind has its own bound, so a flood of one cannot displace another. An open incident is never dropped.
class Incidents {
 public:
  using Kind = Incident::Kind;
  static constexpr std::size_t kKeptPerKind = 256;
  /// This many refusals of one party within this time are a burst.
  static constexpr std::uint64_t kBurstRequests = 20;
  static constexpr UnixMillis kBurstMs = 600'000;
  /// A workload starts at most this many runs of lookups in a day, and as many of connections.
  static constexpr std::ptrdiff_t kBlockedRunsPerDay = 8;

  const std::vector<Incident>& of(Kind kind) const { return kept_[static_cast<std::size_t>(kind)]; }  ///< oldest first
  const Incident* newest(Kind kind, std::string_view name) const;  ///< null if there is none
  /// The requests of the erasures in progress.
  const std::map<Pseudonym, LogPosition>& erasures() const { return erasures_; }
  /// The time of the newest incident that the bound has dropped; 0 if there is none.
  UnixMillis dropped_until() const { return dropped_until_; }

  void add(Kind kind, Incident incident);
  void take_adoption(const agreement::Plan& before, const agreement::Plan& next,
                     const std::vector<std::string>& signed_by, LogPosition now);
  /// Call it before `orders` takes the order.
  void take_order(const Ledger::Suspension& given, const Orders& orders, const Emergencies& emergencies);
  void take_refusal(const agreement::Plan& plan, const std::string& caller, const evidence::Refused& refused,
                    LogPosition now);
  /// Call it before `workloads` and `custody` take the entry.
  void take_workload(const evidence::Entry& entry, const Workloads& workloads, const Custody& custody, LogPosition now);
  /// Call it before `staff` takes the entry.
  void take_rights(const evidence::WorkloadRights& rights, const StaffRights& staff, LogPosition now);
  void take_rehearsal(const std::string& party, std::uint64_t backup, bool has_passed, LogPosition now);
  void take_request(const Pseudonym& subject, LogPosition now) { erasures_.emplace(subject, now); }
  void take_erasure(const Pseudonym& subject) { erasures_.erase(subject); }
  void take_outcome(const std::string& party, const evidence::NoticesReported& said, bool is_partial, LogPosition now);
  /// The mirror's party has acknowledged `count` notices without a check.
  void take_unchecked(const std::string& party, std::uint64_t count, LogPosition now);
  void take_settlement(UnixMillis at);
  /// `party` has acknowledged or reported notices. `before` has the backlogs just before that.
  void take_notices(const std::string& party, const std::vector<NoticeBacklog>& before, const Notices& after,
                    LogPosition now);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);

 private:
  struct Refusal {
    LogPosition position;
    std::uint64_t count = 0;
  };
  std::vector<Incident>& list(Kind kind) { return kept_[static_cast<std::size_t>(kind)]; }
  /// Continues the run with this name and detail, or starts one if it has paused for more than a day.
  Incident& extend(Kind kind, const std::string& name, const std::string& detail, LogPosition now);
  /// Continues the open incident with this name, or opens one.
  Incident& open(Kind kind, const std::string& name, LogPosition now);
  void resolve(Kind kind, std::string_view name, UnixMillis at);
  void take_blocked(const evidence::WorkloadBlocked& blocked, const Workloads& workloads, LogPosition now);
  /// True if it started a run.
  bool take_escape(const std::string& workload, const std::string& run, bool is_new, LogPosition now);
  void take_saved(const evidence::WorkloadSaved& saved, const Custody& custody, LogPosition now);
  void take_condition(const agreement::Plan& plan, const std::string& party, const evidence::Refused& said,
                      LogPosition now);
  void count_burst(const std::string& party, const evidence::Refused& refused, LogPosition now);

  std::array<std::vector<Incident>, Incident::kKinds> kept_;
  std::map<std::string, std::deque<Refusal>> recent_refusals_;  ///< by party; at most kBurstRequests each
  std::map<Pseudonym, LogPosition> erasures_;
  UnixMillis dropped_until_ = 0;
};

/// What an order suspends or revokes: "party bytedance".
std::string order_target(Order order);

}  // namespace holdfast::ledger
