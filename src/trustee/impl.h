#pragma once

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <memory>
#include <string>

#include "trustee/governance/declared.h"
#include "trustee/loops/await.h"
#include "trustee/loops/turns.h"
#include "trustee/modules/files.h"
#include "trustee/modules/products.h"
#include "trustee/modules/runs.h"
#include "trustee/read/changes.h"
#include "trustee/read/store_readers.h"
#include "trustee/role.h"
#include "trustee/state.h"
#include "trustee/trustee.h"
#include "trustee/upkeep/trusted_clock.h"
#include "trustee/write/idempotency.h"

namespace holdfast::vault {
struct Erasure;
}

namespace holdfast::trustee {

/// What a subject chose, by use.
using Chosen = std::map<std::string, ledger::Choice>;

/// What the operations share. Nothing here needs a lock from its caller: a member is atomic, keeps its own lock, or is
/// set once while the trustee opens.
///
/// Members are destroyed in reverse order, which matters when opening fails: the thread pools come last, so their work
/// ends before what it uses. ~Trustee stops an open trustee step by step.
struct Trustee::Impl {
  storage::Store& store;
  vault::RootKeys& roots;
  TrustedClock clock;
  TrusteeOptions options;
  std::atomic<bool> stopping = false;                     ///< long work checks it and gives up
  std::atomic<bool> is_log_unconfirmed = false;           ///< after a restore, nothing is released (upkeep/recovery.h)
  std::atomic<std::shared_ptr<const Error>> log_failure;  ///< null while the log takes entries
  std::atomic<std::size_t> import_bytes = 0;              ///< of streams, that imports have memory for
  std::atomic<std::uint32_t> schema_version = 0;  ///< of the agreement whose references and indexes the vault knows
  std::atomic<bool> is_maintenance_queued = false;
  bool is_frozen = false;  ///< It was opened after the stop of a handover, so nothing writes to the vault.
  std::unique_ptr<const Signer> log_key;  ///< null at a follower
  std::unique_ptr<vault::Vault> vault;
  Key256 link_key, query_cursor_key;  ///< derived once, because that takes as long as reading a record
  std::unique_ptr<StoredResponses> responses;
  std::unique_ptr<State> state;
  ReplicationRole role;
  std::unique_ptr<Runs> runs;  ///< null: no sealed modules are run here
  Key256 run_seeds;            ///< makes a run's seed of what stands in its entry
  std::unique_ptr<ModuleFiles> module_files;
  std::unique_ptr<Products> products;
  DeclaredCache declared_cache;
  Changes changes;                ///< follow.cc
  boost::asio::thread_pool jobs;  ///< blocking work that a request waits for
  StoreReaders readers;
  boost::asio::thread_pool long_jobs{2};  ///< rotation, backup, sums: behind requests, and not before jobs

  /// With `leader` the server is its follower. Without, it writes the log itself.
  Impl(storage::Store& s, vault::RootKeys& r, const Clock& c, TrusteeOptions o, LeaderLink* leader = nullptr);

  /// The evidence log. Only the leader has one.
  evidence::Log& log() const { return *role.leader().log; }

  // ---- who and plan
  /// unavailable "agreement.none" before the first adoption.
  Result<std::shared_ptr<const Active>> active() const;
  /// The calling party; refused "caller.party" for a subject or a party the agreement does not know.
  Result<agreement::PartyIndex> party(const Active& active, const Caller& caller) const;
  /// Only the trustee itself: refused "caller.trustee", on record.
  Result<void> require_trustee(const Caller& caller, const char* operation);
  /// May the caller ask this for `subject`: the subject itself, or a party that serves it. Answers what evidence
  /// calls the caller.
  Result<std::string> serves(const Active& active, const Caller& caller, const std::string& subject) const;
  /// The same, and that it may not goes on record.
  Result<std::string> speaks_for(const Caller& caller, const char* operation, const std::string& subject);
  /// Refuses a party that is suspended, and records the refusal.
  Result<void> require_unsuspended(const Caller& caller, const char* operation);
  /// The trustee's name under the agreement in force.
  std::string own_name() const;

  /// What the agreements until now declared.
  std::shared_ptr<const Declared> declared() const;

  /// A key alone makes nobody known: the subject must have records, a restriction or a choice. So a refused deposit
  /// leaves no trace that a caller can see. not_found "vault.subject.unknown".
  Result<void> require_known(const LockerId& locker, const Pseudonym& who) const;
  Result<vault::Subject> open_known(std::string_view subject_id) const;
  /// Stricter, for deposits with "If-Match: *": the subject must have records.
  Result<vault::Subject> open_with_records(std::string_view subject_id) const;

  Chosen choices_of(const vault::Subject& subject) const;
  /// May this subject be listed: neither restricted nor erased?
  bool readable(const Pseudonym& who) const;
  /// May `flow` take this subject in together with others: that, and not against what they chose?
  bool may_use(const agreement::Flow& flow, const vault::Subject& subject) const;

  /// The bytes of a rule pack: as an earlier adoption left them, else as they are installed.
  Result<std::string> find_pack(const agreement::PackReference& pack) const;
  /// As agreement::check_decided, with the installed packs. A trial accepts everything.
  Result<void> check_decided(const agreement::Plan* in_force, const agreement::Plan& next, std::string_view text) const;

  // ---- record
  evidence::Entry entry(const Active& active, std::string party, evidence::Event event) const;
  Task<evidence::Appended> append(evidence::Entry entry);
  /// The same for many under one sync. Only the leader can.
  Async<std::vector<Result<evidence::Appended>>> append_many(std::vector<evidence::Entry> entries);
  /// The same for a thread that may block.
  std::vector<Result<evidence::Appended>> append_entries(std::vector<evidence::Entry> entries);
  /// Blocks; for job threads.
  Result<evidence::Appended> append_now(std::string party, evidence::Event event);
  /// The same for many under one sync.
  struct Said {
    std::string party;
    evidence::Event event;
  };
  std::vector<Result<evidence::Appended>> append_all(const std::vector<Said>& all);
  /// `cause` is empty if a person asked for the erasure.
  Said erasure_done(const Pseudonym& who, std::string_view cause) const;
  /// Remembers that the log is closed for good, for readiness.
  void watch(const Error& error);
  void refuse(const Caller& caller, const char* operation, const std::string& flow, const Error& error);

  // ---- sealed modules
  /// Loads what the flows of the agreement in force run, and drops the rest; on a job thread, some time from now.
  void refresh_modules();
  /// What flows run now.
  std::vector<Loadable> modules_in_force() const;
  /// From custody. Errors: corrupt module.missing; not_found product.missing; those of Products::get.
  Result<Runs::Parts> module_parts(const Loadable& what) const;
  /// What random_get gives in a run that is recorded as `run`.
  std::array<std::uint8_t, 32> seed_of(const evidence::ModuleRun& run) const;
  /// Puts the end of a job on record, or why it cannot be; deletes products that are not in force. False when the log
  /// takes nothing.
  bool end_job(std::uint64_t job, const evidence::Event& end);
  void keep_products();

  // ---- finding people by what is held of them
  /// Has the vault find people by the fields that the agreement in force names, and take in who is there already, on a
  /// thread that nothing waits for.
  Result<void> refresh_lookups();
  /// The same for references and indexes. refresh_lookups() includes it.
  Result<void> refresh_schema(const agreement::Plan& plan);
  /// Starts Queries::maintain_records on a thread that nothing waits for.
  void maintain_records();
  /// Logs a failed write as a refusal if it can have confirmed a guess: at a unique value, or at anything that another
  /// party may have supplied. `is_probe`: it is logged in any case.
  void note_failed_write(const std::string& party, const Error& error, bool is_probe = false);

  // ---- following what changes: follow.cc
  /// Tells those who follow the collection, unless the subject's data is restricted.
  void note_deposit(const agreement::Collection& collection, std::string_view subject_id);
  /// Tells those who follow any collection that holds something on the subject.
  void note_subject(const vault::Subject& subject, Change::Kind kind, std::string_view subject_id);
  /// A choice changes what flows give, so followers have to read the subject again. The event does not say why.
  void note_choice(const vault::Subject& subject, std::string_view subject_id);
  /// The collections that hold something on the subject and may be followed, for what becomes of the subject as a
  /// whole.
  std::vector<std::uint32_t> followed_with(const vault::Subject& subject) const;

  // ---- upkeep
  Result<void> open_vault();
  void open_modules();
  Result<void> start();
  /// The erasures that a crash or a failed write left begun in the vault, but not in the log.
  std::vector<vault::Erasure> unlogged_erasures() const;
  /// Logs the unlogged erasures, so that their subjects' data is not released.
  Result<void> record_begun_erasures();
  /// Logs and finishes every unfinished erasure. No batch of the ErasureQueue may run meanwhile.
  Result<void> finish_erasures();
  /// One batch of the ErasureQueue.
  std::vector<Result<Erasure>> erase_together(std::span<const AskedErasure> asked);
  /// How long the id of somebody who is erased now is refused.
  std::chrono::seconds remember_erased() const;
  /// What an old copy of the keys brought back of those whom the log has as erased goes again.
  Result<void> erase_again();
  /// The time of the newest entry, before which no other can be; nothing in an empty log.
  Result<std::optional<UnixMillis>> newest_entry_at() const;
  /// By how much the newest entry is later than `now`.
  UnixMillis log_ahead(UnixMillis now) const;
  /// Judges the clock by the last time that the store was served at.
  Result<void> start_clock();
  /// Has the next start know that the server lived until now.
  void keep_clock();
  /// What is to be said of the clock and of entries ahead of it; nothing when all is well.
  std::vector<ClockNotice> clock_notices() const;
};

/// Evidence never says more of a subject than its pseudonym; a subject that asks for itself is "subject".
inline constexpr std::string_view kSubjectItself = "subject";

/// What `flow` runs now. Errors: refused module.none, product.none.
Result<Loadable> loadable_of(const ledger::Ledger& ledger, const agreement::Flow& flow);
evidence::RunSeed new_run_seed();

/// The collection, if the caller may deposit into it. Refusals, on record as of `operation`: "collection.unknown",
/// "collection.party".
Result<agreement::CollectionIndex> depositable(Trustee::Impl& self, const Active& active, const Caller& caller,
                                               const std::string& name, const char* operation = "deposit");

/// SHA-256(salt || payload): with a fresh salt nobody can guess a small payload from the public log.
struct Salted {
  Bytes salt;
  Hash digest;
};
Salted salted(ByteView payload);
Bytes new_salt();

}  // namespace holdfast::trustee
