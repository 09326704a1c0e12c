#include "trustee/trustee.h"

#include <algorithm>
#include <future>

#include "base/hash.h"
#include "base/random_buffer.h"
#include "storage/shared.h"
#include "escrow/transfer_key.h"
#include "ledger/governance/conditions.h"
#include "trustee/custody/rollback.h"
#include "trustee/custody/succession.h"
#include "trustee/files/downloads.h"
#include "trustee/files/uploads.h"
#include "trustee/governance/governance.h"
#include "trustee/handover.h"
#include "trustee/impl.h"
#include "trustee/jobs/modules.h"
#include "trustee/read/evidence.h"
#include "trustee/read/reads.h"
#include "trustee/replication.h"
#include "trustee/rights/console_sessions.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/recovered_rights.h"
#include "trustee/upkeep/recovery.h"
#include "trustee/upkeep/restored_holds.h"
#include "trustee/upkeep/upkeep.h"
#include "trustee/upkeep/whole.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/write/writes.h"
#include "vault/files/files.h"

namespace holdfast::trustee {

Bytes new_salt() {
  Bytes out(16, '\0');
  random_bytes_buffered(out.data(), out.size());
  return out;
}

Salted salted(ByteView payload) {
  Salted out{new_salt(), {}};
  out.digest = sha256({out.salt, payload});
  return out;
}

LeaderRole::LeaderRole(Trustee::Impl& self)
    : migrations(self),
      expiries(self),
      erasures([&self](std::span<const AskedErasure> asked) { return self.erase_together(asked); }),
      key_upkeep(self),
      backups(self),
      staff(self),
      sweeper(self),
      files(self),
      batch_threads(std::max(8u, 2 * std::thread::hardware_concurrency())) {}

Trustee::Impl::Impl(storage::Store& s, vault::RootKeys& r, const Clock& c, TrusteeOptions o, LeaderLink* leader)
    : store(s),
      roots(r),
      clock({c, o.running, o.is_synchronised}),
      options(std::move(o)),
      role(leader ? ReplicationRole::follow(*leader) : ReplicationRole::lead(*this)),
      declared_cache(documents_in(store)),
      jobs(options.job_threads),
      readers(storage::shared(store) != nullptr) {}

struct Trustee::Facades {
  Trustee& trustee;
  Impl& impl;
  Reads reads{impl};
  Writes writes{trustee, impl};
  Uploads uploads{trustee, impl};
  Downloads downloads{impl};
  Rights rights{trustee, impl};
  ConsoleSessions console_sessions{trustee, impl};
  Upkeep upkeep{impl};
  Modules modules{impl};
  Workloads workloads{impl};
  Governance governance{impl, workloads};
  Evidence evidence{impl};
  Replication replication{impl};
  Succession succession{impl, workloads.snapshots()};
};

Trustee::Trustee(std::unique_ptr<Impl> impl) : impl_(std::move(impl)), facades_(new Facades{*this, *impl_}) {}

Reads& Trustee::reads() { return facades_->reads; }
Writes& Trustee::writes() { return facades_->writes; }
Uploads& Trustee::uploads() { return facades_->uploads; }
Downloads& Trustee::downloads() { return facades_->downloads; }
Rights& Trustee::rights() { return facades_->rights; }
ConsoleSessions& Trustee::console_sessions() { return facades_->console_sessions; }
Governance& Trustee::governance() { return facades_->governance; }
Upkeep& Trustee::upkeep() { return facades_->upkeep; }
Modules& Trustee::modules() { return facades_->modules; }
Workloads& Trustee::workloads() { return facades_->workloads; }
Snapshots& Trustee::snapshots() const { return facades_->workloads.snapshots(); }
Evidence& Trustee::evidence() { return facades_->evidence; }
Succession& Trustee::succession() { return facades_->succession; }
Replication& Trustee::replication() { return facades_->replication; }

// Each step ends only after all that could still give it work.
Trustee::~Trustee() {
  LeaderRole* const leader = impl_->role.is_leader() ? &impl_->role.leader() : nullptr;
  impl_->stopping = true;
  facades_->workloads.snapshots().join();
  if (leader) {
    leader->backups.join();
    leader->files.join();
    leader->sweeper.join();
    leader->key_upkeep.join();
    leader->job_runner.reset();
  }
  impl_->jobs.join();
  impl_->readers.join();
  facades_->succession.join();
  if (leader) {
    leader->batch_threads.join();
    leader->giving_orders.join();
    leader->signing.join();
    leader->erasures.join();
  }
  impl_->long_jobs.join();
  impl_->runs.reset();  // after its jobs; what waits for a run has been answered
  if (leader) {
    leader->refusals->finish();  // puts what it counted on record, so before the log closes
    leader->commits.reset();
    show_last_entries(*impl_);
    leader->witnesses.reset();
    leader->subject_index.reset();
    leader->log.reset();
  } else {
    impl_->options.handover->keep(*impl_->state, impl_->role.follower().followed);
  }
}

Result<std::unique_ptr<Trustee>> Trustee::open(storage::Store& store, vault::RootKeys& roots, Signer log_key,
                                               const Clock& clock, TrusteeOptions options) {
  auto impl = std::make_unique<Impl>(store, roots, clock, std::move(options));
  LeaderRole& leader = impl->role.leader();
  HF_CHECK(check_whole(store));
  HF_CHECK(impl->open_vault());
  HF_CHECK(leader.mirror.doubted.load(store));
  const auto& handover = impl->options.handover;
  evidence::LogOptions log_options;
  log_options.on_snapshot_failure = [notice = impl->options.notice](const Error& error) {
    if (!notice) return;
    notice({"snapshot.failed",
            "a snapshot could not be written, so startup takes longer until a later one succeeds: " + error.text(),
            false});
  };
  impl->log_key = std::make_unique<const Signer>(log_key);
  HF_TRY(leader.log, evidence::Log::open(store, std::move(log_key), impl->clock, *impl->state, std::move(log_options),
                                         handover ? handover->offer_to(*impl->state) : std::nullopt));
  HF_CHECK(bind_history(store, *impl->vault, *leader.log));
  leader.subject_index = std::make_unique<evidence::subjects::Index>(store, *leader.log);
  if (const auto active = impl->state->active()) HF_CHECK(check_log_key(*active->plan, leader.log->key()));
  if (impl->options.witnesses) leader.witnesses = impl->options.witnesses(*leader.log, lineage_source(*impl));
  impl->is_frozen = impl->state->is_stopped();
  if (!impl->is_frozen) HF_CHECK(check_rollback(*impl));
  leader.commits = std::make_unique<CommitQueue>(*impl->vault);
  leader.refusals = std::make_unique<Refusals>([raw = impl.get()](const Refusal& refusal, std::uint64_t count) {
    const auto active = raw->state->active();
    if (!active) return;  // nothing stands in the log before the first agreement
    evidence::Refused event{refusal.operation, refusal.flow, std::string(refusal.reason), count};
    raw->log().append(raw->entry(*active, refusal.party, std::move(event)),
                      [raw, refusal, count](const Result<evidence::Appended>& appended) {
                        if (appended) return;
                        const Error& error = appended.error();
                        raw->watch(error);
                        // Another agreement came into force meanwhile, or the log has no room just now.
                        if (ledger::is_of_other_agreement(error) || evidence::is_busy(error)) {
                          raw->role.leader().refusals->put_back(refusal, count);
                        }
                      });
  });
  leader.aggregate_tables = std::make_unique<AggregateTables>(store, impl->vault->derive_secret("aggregates"));
  if (impl->is_frozen) return std::unique_ptr<Trustee>(new Trustee(std::move(impl)));
  impl->open_modules();
  HF_CHECK(impl->start());
  leader.job_runner = std::make_unique<JobRunner>(*impl);
  leader.key_upkeep.start();
  leader.sweeper.start();
  leader.files.start();
  leader.backups.start();
  leader.subject_index->start();
  return std::unique_ptr<Trustee>(new Trustee(std::move(impl)));
}

Result<void> Trustee::Impl::open_vault() {
  unsigned next_percent = 0;
  const auto report_migration = [&](unsigned percent) {
    if (!options.notice || percent < next_percent) return;
    next_percent = percent / 10 * 10 + 10;
    if (percent == 100) return options.notice({"keys.migrated", "all subjects' keys are in the key tree", false});
    options.notice({"keys.migrating",
                    "moving the subjects' keys into the key tree before serving: " + std::to_string(percent) + " % done",
                    false});
  };
  HF_TRY(vault, vault::Vault::create(store, roots, clock, report_migration));
  link_key = vault->derive_secret("links to files");
  query_cursor_key = vault->derive_secret("cursor of queries");
  responses = std::make_unique<StoredResponses>(*vault);
  state = std::make_unique<State>(store, disclosure::TokenKeys(vault->derive_secret("tokens")));
  return {};
}

void Trustee::Impl::open_modules() {
  module_files = std::make_unique<ModuleFiles>(store, vault->derive_secret("module files"));
  products = std::make_unique<Products>(store, vault->derive_secret("products"));
  if (options.sealed) {
    run_seeds = vault->derive_secret("runs");
    runs = std::make_unique<Runs>(*options.sealed, [this](const Loadable& what) { return module_parts(what); });
    state->on_modules_changed([this] { refresh_modules(); });
  }
}

Result<void> Trustee::Impl::start() {
  // Every backup needs the seed, to open later copies of the log.
  HF_CHECK(escrow::create_seed(store, state->active() != nullptr));
  HF_CHECK(load_log_confirmation(*this));
  if (!state->active()) return recover_from_restore(*this);
  HF_CHECK(start_clock());
  HF_CHECK(role.leader().backups.load());
  const bool went_back = log_ahead(clock.now()) > 0;
  HF_TRY(const bool restored, is_restored(store));
  const std::string software = options.software + std::string(restored ? evidence::ServerStarted::kRestored : "");
  HF_CHECK(append_now(own_name(), evidence::ServerStarted{options.binary, software, agreement::kRulesRevision}));
  role.leader().expiries.check(went_back);
  role.leader().backups.expect();
  refresh_modules();
  if (restored) HF_CHECK(restore_holds(*this));
  HF_CHECK(refresh_lookups());
  if (restored) HF_CHECK(match_recovered_rights(*this));
  if (restored) HF_CHECK(log_accepted_loss(*this));
  HF_CHECK(log_condition(*this, own_name(), ledger::conditions::kUnsettledRecovery, is_recovery_unsettled(*this)));
  HF_CHECK(record_begun_erasures());
  // The recovery compares keys with records, so it needs the erasures finished. Otherwise KeyUpkeep finishes them.
  if (restored) HF_CHECK(finish_erasures());
  // Entries that were appended from a copy of the log can erase people whom other records still reference.
  if (restored) HF_CHECK(erase_again());
  return recover_from_restore(*this);
}

Result<std::shared_ptr<const Active>> Trustee::Impl::active() const {
  auto out = state->active();
  if (!out) {
    return fail(Code::unavailable, "agreement.none", "",
                "no agreement is in force yet; adopt one: holdfast agreement adopt agreement.signed. For one that is "
                "proposed, 'holdfast agreement proposals' shows who has yet to sign",
                5);
  }
  return out;
}

Result<agreement::PartyIndex> Trustee::Impl::party(const Active& active, const Caller& caller) const {
  if (caller.kind == Caller::Kind::nobody) {
    return fail(Code::unauthenticated, "caller.unknown", "", "a client certificate that names a party is required");
  }
  if (caller.kind != Caller::Kind::party) {
    return fail(Code::refused, "caller.party", "", "only a party of the agreement may ask for this, not a subject");
  }
  const auto found = active.plan->find_party(caller.name);
  if (!found) {
    return fail(Code::refused, "caller.party", caller.name,
                "the agreement in force (" + active.plan->agreement + " version " +
                    std::to_string(active.plan->version) + ") has no such party");
  }
  return *found;
}

std::shared_ptr<const Declared> Trustee::Impl::declared() const {
  return declared_cache.get(state->ledger([](const ledger::Ledger& ledger) { return ledger.adoptions(); }));
}

Result<void> Trustee::Impl::require_known(const LockerId& locker, const Pseudonym& who) const {
  const bool has_rights_on_record = state->ledger([&](const ledger::Ledger& ledger) {
    return ledger.restricted(who) || ledger.erasing(who) || !ledger.choices(who).empty();
  });
  if (has_rights_on_record) return {};
  HF_TRY(const bool has_records, vault->has_records(locker));
  if (has_records) return {};
  // An upload is data on its subject, who can therefore be restricted or erased before it has finished.
  HF_TRY(const bool is_uploading, vault::has_upload(*vault, store, who));
  return is_uploading ? Result<void>() : vault::unknown_subject();
}

Result<vault::Subject> Trustee::Impl::open_known(std::string_view subject_id) const {
  HF_TRY(vault::Subject subject, vault->open(subject_id));
  HF_CHECK(require_known(subject.locker(), subject.pseudonym()));
  return subject;
}

Result<vault::Subject> Trustee::Impl::open_with_records(std::string_view subject_id) const {
  HF_TRY(vault::Subject subject, vault->open(subject_id));
  HF_TRY(const bool has_records, vault->has_records(subject.locker()));
  if (!has_records) return vault::unknown_subject();
  return subject;
}

Chosen Trustee::Impl::choices_of(const vault::Subject& subject) const {
  return state->ledger([&](const ledger::Ledger& ledger) { return ledger.choices(subject.pseudonym()); });
}

bool Trustee::Impl::readable(const Pseudonym& who) const {
  if (is_withheld(*this, who)) return false;
  return state->ledger([&](const ledger::Ledger& ledger) {
    return !ledger.restricted(who) && !ledger.erasing(who) && !ledger.erased(who);
  });
}

bool Trustee::Impl::may_use(const agreement::Flow& flow, const vault::Subject& subject) const {
  if (is_withheld(*this, subject.pseudonym())) return false;
  return state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_use(flow, subject.pseudonym()); });
}

Result<void> Trustee::Impl::require_trustee(const Caller& caller, const char* operation) {
  HF_TRY(const auto now, active());
  auto who = party(*now, caller);
  if (who && *who == now->plan->trustee()) return {};
  Error error = who ? Error{Code::refused, "caller.trustee", caller.name, "only the trustee itself may do this"}
                    : std::move(who).error();
  refuse(caller, operation, {}, error);
  return std::unexpected<Error>(std::move(error));
}

Result<std::string> Trustee::Impl::serves(const Active& active, const Caller& caller,
                                          const std::string& subject) const {
  if (vault::is_hold_id(subject)) {
    return fail(Code::refused, "subject.hold", "",
                "this id names a legal hold, not a person. A hold ends at its agreed time, or once its records have "
                "been removed");
  }
  if (caller.kind == Caller::Kind::subject) {
    if (!equal_in_constant_time(caller.name, subject)) {
      return fail(Code::refused, "caller.subject", "", "a subject may request only their own data");
    }
    return std::string(kSubjectItself);
  }
  HF_TRY(const auto who, party(active, caller));
  const auto& served_by = active.plan->served_by;
  if (std::find(served_by.begin(), served_by.end(), who) == served_by.end()) {
    return fail(Code::refused, "caller.serves", caller.name,
                "this party does not pass on subjects' requests; the agreement's subjects.served-by names the parties "
                "that do");
  }
  return caller.name;
}

Result<std::string> Trustee::Impl::speaks_for(const Caller& caller, const char* operation, const std::string& subject) {
  HF_TRY(const auto now, active());
  auto party = serves(*now, caller, subject);
  // The request may come from the id's next owner. A party can still erase the former one, as the mirror does.
  const bool is_partys_erasure = caller.kind == Caller::Kind::party && std::string_view(operation) == "erase";
  if (party && !is_partys_erasure && is_anybody_doubted(*this)) {
    const auto held = vault->open(subject);
    const auto allowed = held ? require_not_doubted(*this, held->pseudonym()) : Result<void>();
    if (!allowed) party = std::unexpected<Error>(allowed.error());
  }
  if (!party) refuse(caller, operation, {}, party.error());
  return party;
}

std::string Trustee::Impl::own_name() const {
  const auto now = state->active();
  return now ? now->plan->parties[now->plan->trustee()].name : std::string();
}

evidence::Entry Trustee::Impl::entry(const Active& active, std::string party, evidence::Event event) const {
  evidence::Entry out;
  out.agreement = active.plan->version;
  out.party = std::move(party);
  out.event = std::move(event);
  return out;
}

Task<evidence::Appended> Trustee::Impl::append(evidence::Entry entry) {
  Appending appending;
  appending.entry = std::move(entry);
  if (role.is_leader()) {
    co_await AppendTurns::pass(log(), appending);
  } else {
    co_await Turns<evidence::Append, LeaderLink>::pass(role.follower().link, appending);
  }
  if (!appending.result) watch(appending.result.error());
  co_return std::move(appending.result);
}

Async<std::vector<Result<evidence::Appended>>> Trustee::Impl::append_many(std::vector<evidence::Entry> entries) {
  using Answers = std::vector<Result<evidence::Appended>>;
  if (entries.empty()) co_return Answers();
  const auto start = [this, &entries](auto done) { log().append_many(std::move(entries), std::move(done)); };
  Answers answers = co_await await_callback<Answers>(start);
  for (const auto& answer : answers) {
    if (!answer) watch(answer.error());
  }
  co_return answers;
}

std::vector<Result<evidence::Appended>> Trustee::Impl::append_entries(std::vector<evidence::Entry> entries) {
  using Answers = std::vector<Result<evidence::Appended>>;
  if (entries.empty()) return {};
  const auto promise = std::make_shared<std::promise<Answers>>();
  log().append_many(std::move(entries), [promise](Answers answers) { promise->set_value(std::move(answers)); });
  Answers out = promise->get_future().get();
  for (const auto& answer : out) {
    if (!answer) watch(answer.error());
  }
  return out;
}

Result<evidence::Appended> Trustee::Impl::append_now(std::string party, evidence::Event event) {
  // Between reading the version in force and the entry's turn another agreement may be adopted: then once more.
  for (int tries = 0;; ++tries) {
    HF_TRY(const auto now, active());
    auto out = log().append_and_wait(entry(*now, party, event));
    if (!out) watch(out.error());
    if (out || !ledger::is_of_other_agreement(out.error()) || tries == 3) return out;
  }
}

std::vector<Result<evidence::Appended>> Trustee::Impl::append_all(const std::vector<Said>& all) {
  using Answers = std::vector<Result<evidence::Appended>>;
  if (all.empty()) return {};
  const auto now = active();
  if (!now) return Answers(all.size(), std::unexpected<Error>(now.error()));
  std::vector<evidence::Entry> entries;
  for (const Said& said : all) entries.push_back(entry(**now, said.party, said.event));
  Answers out = append_entries(std::move(entries));
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (out[i]) continue;
    if (ledger::is_of_other_agreement(out[i].error())) out[i] = append_now(all[i].party, all[i].event);
  }
  return out;
}

void Trustee::Impl::refuse(const Caller& caller, const char* operation, const std::string& flow, const Error& error) {
  if (!role.is_leader() || caller.kind == Caller::Kind::nobody) return;
  const auto now = state->active();
  if (!now) return;
  const bool known = now->plan->find_flow(flow).has_value();
  role.leader().refusals->note(caller.kind == Caller::Kind::subject ? std::string(kSubjectItself) : caller.name,
                               operation, known ? flow : std::string(), error);
}

StoreReaders& Trustee::readers() { return impl_->readers; }
evidence::Log& Trustee::log() { return impl_->log(); }
bool Trustee::has_agreement() const { return impl_->state->active() != nullptr; }

Result<void> Trustee::ready() const {
  HF_CHECK(facades_->succession.may_serve());
  HF_CHECK(impl_->active());
  HF_CHECK(impl_->clock.known());
  if (const auto failure = impl_->log_failure.load()) return std::unexpected<Error>(*failure);
  return impl_->store.health();
}

void Trustee::Impl::watch(const Error& error) {
  if (evidence::is_closed_for_good(error)) log_failure = std::make_shared<const Error>(error);
}

Result<std::string> Evidence::agreement_note(std::string_view hash_hex) const {
  const auto raw = from_hex(hash_hex);
  const auto hash = raw ? Hash::from(*raw) : std::nullopt;
  if (!hash || to_hex(hash->view()) != hash_hex) {
    return fail(Code::not_found, "agreement.document.unknown", "",
                "an agreement is identified by 64 lower-case hex digits");
  }
  HF_TRY(auto note, impl_->store.get_blob(agreement_blob(*hash)));
  if (!note) return fail(Code::not_found, "agreement.document.unknown", "", "no such agreement was adopted here");
  return std::move(*note);
}

Result<std::string> Evidence::agreement_note() const {
  HF_TRY(const auto now, impl_->active());
  return agreement_note(to_hex(now->plan->hash.view()));
}

}  // namespace holdfast::trustee
