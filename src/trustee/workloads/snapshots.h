#pragma once

#include <boost/asio/thread_pool.hpp>
#include <boost/json/fwd.hpp>
#include <thread>

#include "ledger/ledger.h"
#include "trustee/workloads/snapshot_schedule.h"
#include "trustee/workloads/workloads.h"
#include "vault/files/snapshot_draft.h"

namespace holdfast::trustee {

/// The server's side of workloads' snapshots (docs/move-in/snapshots.md). Thread-safe.
class Snapshots {
 public:
  Snapshots(Trustee::Impl& impl, const Workloads& workloads);
  void join();

  // ---- for gateways
  /// A snapshot is a series of numbered batches. Batch 0 begins it, and has no pieces.
  struct Batch {
    std::uint64_t number = 0;
    std::string part;
    bool reuses_part = false;
    Bytes pieces;
    bool only_stages = false;
  };
  struct Page {
    Bytes bytes;
    std::uint64_t next = 0;  ///< 0 at the end of the part
  };
  Task<std::string> add(Caller caller, Workloads::InstanceId id, Batch batch);
  /// Logs that a snapshot is complete, has failed, or was restored or tested. Returns the entry's index.
  Task<std::uint64_t> report(Caller caller, Workloads::InstanceId id, std::string request);
  /// Reads the pieces from `from` on, and before `to` unless that is 0.
  Task<Page> read(Caller caller, std::string workload, std::uint64_t snapshot, std::string part, std::uint64_t from,
                  std::uint64_t to);
  /// The member `snapshot` of an instance's policy.
  protocol::SnapshotDemand demand(const ledger::Ledger& ledger, std::uint64_t index, const Hash& serving,
                                  UnixMillis now);

  // ---- for the trustee
  /// The gateway may call it too.
  Task<std::string> list(Caller caller, std::string workload);
  enum class Wish : std::uint8_t { snapshot, checked_snapshot, test };
  /// Makes a snapshot, or a test of the newest one, due at each running instance.
  Result<void> ask(const Caller& caller, const std::string& workload, Wish wish);
  /// True if the store is known to lack a snapshot that the log has. It does not block.
  bool is_missing(std::uint64_t snapshot);
  /// Adds what only the store knows to the items of `snapshots` in the status. Only the first call can block.
  void add_to_status(boost::json::array& rows);
  /// When the last snapshot ends that began until `since`, or a time in the past. Nothing if that depends on a newer
  /// one, which has not been saved yet. It blocks.
  Result<std::optional<UnixMillis>> end_of_those_before(const agreement::Workload& workload, UnixMillis since);
  struct Loss {
    std::uint64_t count = 0, held = 0;
  };
  /// By workload, the snapshots that `in_force` keeps now, and how many of them `next` would destroy. It blocks.
  Result<std::map<std::string, Loss>> count_losses(const agreement::Plan& in_force, const agreement::Plan& next);
  /// Destroys the snapshots that the agreement in force does not allow. It blocks.
  Result<void> expire();

  // ---- for a handover: snapshot_handover.cc
  /// Has the instances stop their writers and take a final snapshot, for as long as the call is repeated. Returns those
  /// that have not finished. Errors: conflict "workload.snapshot.failed", "workload.snapshot.unreachable".
  Result<std::vector<std::string>> freeze();
  /// Calls `stop` unless the freeze has ended. No workload resumes meanwhile, however long the log takes.
  Result<void> while_frozen(const std::function<Result<void>()>& stop);
  /// Tells a server that has destroyed its keys who may ask for the deletion of the old volumes.
  void set_successor(std::string party);
  /// Passes that request from the successor to a gateway, and the gateway's report back.
  Result<std::string> relay_deletion(const Caller& caller, std::uint64_t snapshot, const std::string& request);

 private:
  using MachineKey = std::pair<std::string, std::string>;  ///< workload and machine
  struct Draft {
    std::unique_ptr<vault::SnapshotDraft> pieces;
    std::uint64_t next_batch = 0;  ///< 0 between attempts
    UnixMillis began_at = 0, until = 0;
    UnixMillis used_at = 0;
    std::uint64_t previous = 0;  ///< the snapshot whose pieces it may reuse
    bool checks_all = false;
  };
  struct Running {
    ledger::Workloads::Instance instance;
    agreement::SnapshotTerms terms;
    MachineKey key() const { return {instance.workload, instance.machine}; }
  };

  Result<Running> authorise(const Caller& caller, const Workloads::InstanceId& id) const;
  /// The instances of the workload that run for the present trustee. conflict "workload.snapshot.unreachable".
  Result<std::map<std::uint64_t, std::string>> reachable_machines(const std::string& workload) const;
  Retention retention() const;
  Result<void> load();
  void expire_until_stopped(const std::stop_token& stop);
  // The caller holds store_mutex_ for these.
  Result<void> reload();
  const vault::SnapshotHeader* newest(const ledger::Workloads::Instance& instance, bool may_be_marked) const;
  Result<vault::SnapshotHeader> find(const std::string& workload, std::uint64_t snapshot) const;
  Result<Draft*> draft_at(const Running& running, std::uint64_t batch);
  void begin_draft(std::uint64_t index, const Running& running, bool is_urgent);
  Result<std::uint64_t> commit(const Caller& caller, const Running& running, evidence::WorkloadSaved saved,
                               std::uint64_t batches, std::uint32_t version);
  Result<std::uint64_t> log_restored(const Caller& caller, const Running& running, evidence::WorkloadRestored restored);
  Result<std::uint64_t> log_tested(const Caller& caller, const Running& running, evidence::WorkloadTested tested);
  /// The caller holds mutex_.
  SnapshotSchedule::LastTest last_test(const ledger::Ledger& ledger, const ledger::Workloads::Instance& instance) const;
  void expire_drafts(const agreement::Plan& plan);
  Result<void> remember_restores();
  // disk_moves.cc
  Result<std::uint64_t> note_claim(const Caller& caller, const Workloads::InstanceId& id,
                                   const protocol::VolumeClaim& claim);
  Result<void> describe_machines(const std::string& workload, protocol::SnapshotList& list) const;

  Trustee::Impl* impl_;
  const Workloads& workloads_;

  std::mutex store_mutex_;  ///< guards the next five; locked before the ledger and mutex_
  vault::SnapshotShelf shelf_;
  std::map<MachineKey, Draft> drafts_;
  std::map<std::uint64_t, vault::SnapshotHeader> opened_;  ///< A snapshot may expire before its restore is logged.
  std::pair<LockerId, vault::SnapshotContents> being_read_;
  bool has_garbage_ = false;

  mutable std::mutex mutex_;  ///< guards the rest; never held during I/O, because event loops take it
  /// Both mutexes are held to change these two, so either one is enough to read them.
  std::vector<vault::SnapshotHeader> headers_;
  bool is_loaded_ = false;
  bool is_committing_ = false;  ///< The log may have a snapshot that `headers_` lacks so far.
  SnapshotSchedule schedule_;
  std::map<MachineKey, SnapshotSchedule::Test> results_;  ///< The ledger has only each workload's last test.
  std::set<std::string> suspect_workloads_;               ///< Their next snapshot decrypts every piece that it reuses.
  std::map<MachineKey, std::uint64_t> stored_bytes_;      ///< of the attempts in progress
  std::map<std::string, UnixMillis> stretched_ages_ms_;   ///< by workload; 0 unless its snapshots take too long
  std::set<std::string> frozen_machines_;
  std::string successor_;
  std::map<std::uint64_t, bool> deletions_;  ///< by snapshot; true once its volumes are deleted

  boost::asio::thread_pool thread_{1};
  std::jthread expiry_;
};

}  // namespace holdfast::trustee
