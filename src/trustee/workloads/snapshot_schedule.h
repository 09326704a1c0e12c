#pragma once

#include <chrono>
#include <map>
#include <set>

#include "ledger/modules/workloads.h"
#include "protocol/snapshots.h"
#include "vault/files/snapshot_shelf.h"

namespace holdfast::trustee {

/// Decides when an instance takes a snapshot. It forgets everything at a restart, which resumes the workloads of a
/// handover that has not stopped the server yet.
class SnapshotSchedule {
 public:
  using Moment = std::chrono::steady_clock::time_point;

  /// The last test on the instance's machine that had a result.
  struct LastTest {
    const vault::SnapshotHeader* snapshot = nullptr;  ///< null if there is none, or it has expired
    UnixMillis at = 0;
    bool has_passed = false;
  };
  /// True if the agreement asks for a test of `newest`: at its interval, for a release's first snapshot, and for the
  /// first one after a failed test.
  bool is_test_due(std::uint64_t index, const ledger::Workloads::Instance& instance,
                   const agreement::SnapshotTerms& terms, const vault::SnapshotHeader* newest, const LastTest& last,
                   UnixMillis now) const;
  /// `newest` is the last good one, or null.
  protocol::SnapshotDemand demand(std::uint64_t index, const ledger::Workloads::Instance& instance,
                                  const agreement::SnapshotTerms& terms, const vault::SnapshotHeader* newest,
                                  UnixMillis now, Moment moment) const;
  /// Makes a snapshot due that begins after this call.
  void ask(std::uint64_t instance) { states_[instance].is_asked = true; }
  void note_begun(std::uint64_t instance, Moment moment);
  /// True if the snapshot in progress began in the present freeze.
  bool may_be_final(std::uint64_t instance, Moment moment) const;
  void note_ended(std::uint64_t instance, std::string_view result, UnixMillis now, Moment moment);
  /// The time between the starts of two snapshots, so that saving takes at most a tenth of a core.
  UnixMillis interval_ms(std::uint64_t instance, const agreement::SnapshotTerms& terms) const;
  /// How old the newest snapshot gets before the next one ends.
  UnixMillis age_max_ms(std::uint64_t instance, const agreement::SnapshotTerms& terms) const {
    return interval_ms(instance, terms) + state_of(instance).took_ms;
  }
  /// "pending", "saved" or "failed", of the snapshot that was asked for.
  std::string_view outcome(std::uint64_t instance) const;

  /// Makes a test of the newest snapshot due.
  void ask_for_test(std::uint64_t instance) { tests_[instance] = {"pending"}; }
  struct Test {
    std::string result;  ///< "pending", "passed", "failed" or "skipped"; empty if none was asked for
    std::uint64_t snapshot = 0;
    std::vector<std::string> untested{};
    bool is_proven = false;
    UnixMillis at = 0;
  };
  void note_tested(std::uint64_t instance, Test test) { tests_[instance] = std::move(test); }
  Test test_of(std::uint64_t instance) const { return tests_.contains(instance) ? tests_.at(instance) : Test{}; }

  /// Starts or extends the freeze for a handover. It ends by itself if the successor stops asking.
  /// Returns true if it starts.
  bool freeze(Moment moment);
  /// Keeps the freeze from ending by itself. Returns false if it has ended.
  bool hold(Moment moment);
  void thaw() { frozen_until_ = {}; }
  bool has_final(std::uint64_t instance) const { return state_of(instance).has_final; }
  bool has_failed_final(std::uint64_t instance) const;

 private:
  struct State {
    bool is_asked = false, is_saving = false, began_frozen = false, has_final = false;
    UnixMillis failed_at = 0;
    /// A step of the system's clock must not count as work.
    Moment began_at{};
    UnixMillis took_ms = 0;  ///< the last attempt that was not its instance's first, which reads everything
    bool has_ended_before = false;
  };
  State state_of(std::uint64_t instance) const;

  std::map<std::uint64_t, State> states_;
  std::map<std::uint64_t, Test> tests_;
  Moment frozen_until_;
};

/// What the log says about keeping snapshots.
struct Retention {
  UnixMillis restored_at = 0;         ///< of the store, by a recovery
  std::set<std::string> keep_last{};  ///< the workloads whose last good snapshot stays until it is replaced
  std::set<std::uint64_t> tested{};   ///< The status names these, so they are not thinned.
};

/// When the snapshot is destroyed at the latest, unless it is the last good one under `keep-last`.
UnixMillis expiry_of(const vault::SnapshotHeader& snapshot, const agreement::SnapshotTerms& terms, bool is_newest,
                     UnixMillis restored_at);

/// The snapshots that the agreement lets the trustee keep: all of the last day, and then the last one of each day and
/// release. `all` and the result are newest first.
std::vector<vault::SnapshotHeader> snapshots_to_keep(const std::vector<vault::SnapshotHeader>& all,
                                                     const agreement::Plan& plan, UnixMillis now,
                                                     const Retention& retention);

}  // namespace holdfast::trustee
