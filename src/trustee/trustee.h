#pragma once

#include <boost/json/fwd.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "agreement/agreement.h"
#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"
#include "evidence/log.h"
#include "evidence/witnesses.h"
#include "storage/store.h"
#include "trustee/modules/runs.h"
#include "vault/vault.h"

namespace holdfast::trustee {

class ConsoleSessions;
class Downloads;
class Evidence;
class Governance;
class KeyMonitor;
class LeaderLink;
class LedgerHandover;
class Modules;
class Reads;
class Replication;
class Rights;
class StoreReaders;
class Succession;
class Upkeep;
class Uploads;
class Snapshots;
class Workloads;
class Writes;

/// Something about the clock that a person should know.
struct ClockNotice {
  std::string_view name;  ///< "clock.unknown", "clock.stepped", "clock.behind-log", "clock.absence", "emergency.…"
  std::string what;       ///< and what to do
  bool urgent = false;    ///< something is refused until it is mended
};

/// For the backup timer. The paths are absolute.
struct BackupSettings {
  bool has_timer = false;
  std::string records, keys;  ///< If they are empty, both go into `fallback`.
  std::string fallback, data;
  std::chrono::seconds keep{};  ///< 0: by the agreement
  /// As storage::open_backup.
  std::function<Result<std::unique_ptr<storage::Store>>(const std::string& records, const std::string& keys)> open;
  std::string place{}, workdir{};        ///< `place` is empty if there is none.
  std::vector<std::string> key_files{};  ///< A backup at the place must contain them.
  std::string uncopied_mark{};           ///< It is deleted once the place has the root key.
};

struct TrusteeOptions {
  std::chrono::seconds sweep_every{3600};
  unsigned job_threads = 4;
  /// Of streams, that may wait in all imports together; beyond it each deposits what it has piece by piece.
  std::size_t import_bytes_max = 128u << 20;
  std::string software = "holdfast";
  agreement::PackReader packs;          ///< the rule packs at hand when an agreement is adopted; none without
  bool is_trial = false;                ///< under `dev`, an agreement may have blanks and undecided protections
  std::optional<sealed::Options> sealed;  ///< none: flows that run a module are refused
  Hash binary;                          ///< of this program's own file, into "server.started"
  const Clock* running = nullptr;       ///< as TimeSources::running; must outlive the trustee
  std::function<bool(UnixMillis)> is_synchronised;  ///< as TimeSources::is_synchronised
  /// Hears of the clock when something changes; from a thread of the trustee's. `name`: "clock.right" when all is well.
  std::function<void(const ClockNotice&)> notice;
  /// Makes what has the log's checkpoints cosigned. None: flows that are `witnessed` give nothing.
  std::function<std::unique_ptr<evidence::Witnesses>(evidence::Log&, evidence::LineageSource)> witnesses;
  bool is_failover = false;  ///< The cluster's log was confirmed before, so the start does not ask the witnesses.
  std::stop_token stop;      ///< ends the wait for them
  /// Asks the owner to finish all requests, close this trustee and open the store again. A handover needs that.
  std::function<void()> reopen;
  std::string moved_to;  ///< If set, every request is refused with this address of a successor.
  std::shared_ptr<LedgerHandover> handover;  ///< handover.h; null outside a cluster
  const KeyMonitor* keys = nullptr;  ///< upkeep/key_monitor.h; must outlive the trustee. Null: nothing to report
  BackupSettings backups{};
};

/// Opens and closes what a server works on, reports its status, and gives access to the operations. They are grouped in
/// facades with a header each, so that a change to one recompiles only its callers.
///
/// Every operation goes the same way: who, plan, limit, read, form, inspect, record, release; a refusal takes it too
/// and is recorded. The trustee and its facades are thread-safe; coroutines resume on the executor that awaits them.
class Trustee {
 public:
  /// Opens the vault and the log on `store`, folds the log, finishes the erasures left unfinished.
  /// `store`, `roots` and `clock` must outlive it.
  static Result<std::unique_ptr<Trustee>> open(storage::Store& store, vault::RootKeys& roots, Signer log_key,
                                               const Clock& clock, TrusteeOptions options);
  /// Opens a follower, which writes nothing. It supports Reads::disclose, the checks of connections below and its side
  /// of Replication. It records no refusal, because the leader decides those again. Borrows `store`, `roots` and
  /// `leader`.
  static Result<std::unique_ptr<Trustee>> open_follower(storage::Store& store, vault::RootKeys& roots,
                                                        LeaderLink& leader, std::optional<sealed::Options> sealed,
                                                        std::shared_ptr<LedgerHandover> handover);
  ~Trustee();

  // ---- operations; each object lives as long as the trustee
  Reads& reads();                       ///< read/reads.h
  Writes& writes();                     ///< write/writes.h
  Uploads& uploads();                   ///< files/uploads.h
  Downloads& downloads();               ///< files/downloads.h
  Rights& rights();                     ///< rights/rights.h
  ConsoleSessions& console_sessions();  ///< rights/console_sessions.h
  Governance& governance();             ///< governance/governance.h
  Upkeep& upkeep();                     ///< upkeep/upkeep.h
  Modules& modules();                   ///< jobs/modules.h
  Workloads& workloads();               ///< workloads/workloads.h
  Evidence& evidence();                 ///< read/evidence.h
  Replication& replication();           ///< replication.h
  Succession& succession();             ///< custody/succession.h
  StoreReaders& readers();              ///< read/store_readers.h

  // ---- checks of connections
  /// Another number whenever an order may have stopped something: then whoever is still writing to a caller looks
  /// again.
  std::uint64_t orders_taken() const;
  /// May what left by `flow` still reach this party? `flow` empty: it left by none, as a list of subjects does.
  Result<void> may_reach(const std::string& party, const std::string& flow) const;
  /// Refuses a party that is suspended, and records the refusal. For channels that belong to no flow.
  Result<void> require_open(const Caller& caller, agreement::Channel::Kind channel);
  /// Refuses everybody while a restored log may lack entries (upkeep/recovery.h).
  Result<void> require_log_confirmed() const;
  /// Does an order stop this certificate? Ledger::may_connect.
  Result<void> may_connect(const Caller& caller, std::string_view serial, UnixMillis issued) const;
  /// Only a gateway can call as a workload's party, and a gateway as no other. Errors, which are recorded: refused
  /// "caller.confined", "caller.gateway".
  Result<void> check_confinement(const Caller& caller) const;
  /// May this caller extend its certificate? Errors, which are recorded: refused "party.suspended"; "caller.party" for
  /// a subject, and for a party that the agreement in force does not name.
  Result<void> may_renew(const Caller& caller);
  /// Ends all waits in Reads::follow, now and in later calls. The server calls it when it stops.
  void end_following();

  // ---- status and metrics
  /// For the trustee and the overseer: JSON with agreement, log size, budgets, erasures, storage.
  Result<std::string> status(const Caller& caller) const;
  /// As the status lists them; none for a store of one machine.
  boost::json::array servers() const;
  evidence::Log& log();
  std::vector<evidence::WitnessStanding> witnesses() const;
  bool has_agreement() const;
  /// Can it serve? unavailable: "agreement.none" before the first adoption, "evidence.log.failed" once the log is
  /// closed for good after a failed write: then nothing leaves until a restart; "clock.unknown".
  Result<void> ready() const;
  /// What is left of each limit, for metrics: (limit, amount, spent).
  struct Budget {
    std::string limit;
    std::uint64_t amount, spent;
  };
  std::vector<Budget> budgets() const;
  /// What ends on a day that the agreement in force names.
  struct Ending {
    std::string_view what;  ///< "agreement", "flow"
    std::string name;
    UnixMillis at = 0;  ///< from when on nothing leaves
  };
  std::vector<Ending> endings() const;
  std::vector<std::pair<std::string, std::uint64_t>> statistics() const;

  struct Impl;  ///< what the operations share; this room's own (impl.h)

 private:
  Snapshots& snapshots() const;
  struct Facades;

  explicit Trustee(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
  std::unique_ptr<Facades> facades_;
};

}  // namespace holdfast::trustee
