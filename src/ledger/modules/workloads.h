#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agreement/plan.h"
#include "evidence/formats/entry.h"
#include "ledger/governance/incidents.h"

namespace holdfast::ledger {

/// A workload's entry may list this many different blocked attempts, each of this many bytes.
inline constexpr std::size_t kAttemptsPerEntryMax = 64, kAttemptBytesMax = 300;

/// What the log says about confined workloads: their instances, their use of byte limits, and blocked attempts.
class Workloads {
 public:
  /// Bytes that count until the end of the calendar window in which the last of them was reserved.
  struct WindowBytes {
    std::uint64_t bytes = 0;
    UnixMillis last_at = 0;
    std::uint64_t at(const agreement::ByteLimit& limit, UnixMillis now) const;
  };
  struct Instance {
    std::string workload, machine;
    std::uint32_t version = 0;
    Hash release;
    UnixMillis started_at = 0;
    std::string stopped_by;                       ///< a party; empty while it runs
    std::map<std::string, WindowBytes> reserved;  ///< by destination
    bool is_replaced = false;  ///< Its release is withdrawn, or a newer one may start on its machine.
  };
  /// Of a workload that has run.
  struct Rollout {
    Ledger::ReleasedModule admitted;        ///< the last release that could start; without its signers
    std::uint32_t failed = 0, skipped = 0;  ///< the last versions whose rehearsals had these results
    std::string failed_step;                ///< private
    LogPosition failure;
  };
  /// Of one destination or published port, over all instances.
  struct Usage {
    WindowBytes reserved;
    std::uint64_t connections = 0, sent = 0, received = 0;
  };
  struct Attempt {
    std::uint64_t count = 0;
    UnixMillis first_at = 0, last_at = 0;
  };
  /// A workload's name, and the name of an endpoint or the text of an attempt.
  using Key = std::pair<std::string, std::string>;

  bool empty() const { return instances_.empty() && code_reads_.empty(); }
  /// The last instance on each machine, by the index of its workload.started.
  const std::map<std::uint64_t, Instance>& instances() const { return instances_; }
  const Instance* find(std::uint64_t instance) const;
  bool has_run(std::string_view workload) const;
  Usage usage(const std::string& workload, const std::string& endpoint) const;
  /// The bytes that can still be reserved at `now`.
  std::uint64_t left(const std::string& workload, const agreement::Destination& destination, UnixMillis now) const;
  /// The bytes that `instance` can give back at `now`, after `sent` more than it has reported so far.
  static std::uint64_t returnable(const Instance& instance, const agreement::Destination& destination,
                                  std::uint64_t sent, UnixMillis now);
  /// The most recent ones. The log has all of them.
  const std::map<Key, Attempt>& attempts() const { return attempts_; }

  /// Null unless the workload has run.
  const Rollout* rollout(std::string_view workload) const;
  /// The entries that record reads of this release's code, oldest first.
  std::vector<std::uint64_t> code_reads(const Hash& release) const;

  /// Lets `release` start from `at` on, and replaces the workload's instances for which `replaces` is true.
  void admit(const std::string& workload, const Ledger::ReleasedModule& release, UnixMillis at,
             const std::function<bool(std::uint64_t index, const Instance&)>& replaces);
  void withdraw(const std::string& workload, const Hash& release);
  void note_rehearsal(const evidence::WorkloadRehearsed& rehearsed, LogPosition now);
  /// Applies a valid entry about a workload. A withheld entry has no byte counts and no attempts.
  void apply(std::uint64_t index, const evidence::Entry& entry, const agreement::Plan& plan, UnixMillis at);
  /// Counts a reservation against its limit, also if its entry is not valid: the bytes may have left.
  void reserve(const evidence::Reservation& reservation, const agreement::Plan& plan, UnixMillis at);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);

 private:
  void start(std::uint64_t index, const evidence::WorkloadStarted& started, UnixMillis at);
  void count_traffic(const evidence::WorkloadTraffic& traffic, const agreement::Plan& plan, UnixMillis at);
  void count_attempts(const evidence::WorkloadBlocked& blocked, UnixMillis at);

  std::map<std::uint64_t, Instance> instances_;
  std::map<Key, Usage> usage_;
  std::map<Key, Attempt> attempts_;
  std::map<std::string, Rollout, std::less<>> rollouts_;
  std::map<Hash, std::vector<std::uint64_t>> code_reads_;
};

/// True for the kinds "workload.…".
bool is_about_workload(const evidence::Event& event);
/// The reservation of a workload.connected or workload.reserved; null for other kinds.
const evidence::Reservation* reservation_of(const evidence::Event& event);
/// Checks that a release is of the kind that the agreement runs. Errors: refused "workload.runtime".
Result<void> check_runtime(const agreement::Workload& workload, bool has_manifests);
/// Errors: refused "workload.snapshot.undeclared".
Result<agreement::SnapshotTerms> snapshot_terms(const agreement::Workload& workload);
/// True for a machine's name: 1 to 253 letters, digits, '-', '_' and '.'.
bool is_machine_name(std::string_view name);

/// True if the error says that a destination's byte limit has too little left.
inline bool is_over_byte_limit(const Error& error) { return error.slug == "workload.limit"; }

}  // namespace holdfast::ledger
