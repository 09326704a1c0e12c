#include "ledger/ledger.h"

#include <algorithm>
#include <type_traits>

#include "ledger/state.h"

namespace holdfast::ledger {

using namespace evidence;

Ledger::Ledger(DocumentReader documents, std::vector<VerifierKey> first_keys) : state_(std::make_unique<State>()) {
  state_->documents = [state = state_.get(), read = std::move(documents)](DocumentKind kind, const Hash& hash) {
    auto document = read(kind, hash);
    if (!document) state->unread = document.error();
    return document;
  };
  state_->first_keys = std::move(first_keys);
}
Ledger::~Ledger() = default;
Ledger::Ledger(Ledger&&) noexcept = default;
Ledger& Ledger::operator=(Ledger&&) noexcept = default;

std::string document_path(DocumentKind kind, const Hash& hash) {
  constexpr const char* kFolders[] = {"agreement/", "statement/", "order/"};
  return kFolders[static_cast<std::size_t>(kind)] + to_hex(hash.view());
}

namespace {

template <class Kind, class... Kinds>
concept KindAmong = (std::is_same_v<Kind, Kinds> || ...);

template <class Kind>
concept WorkloadKind = KindAmong<Kind, WorkloadStarted, WorkloadStopped, WorkloadConnected, WorkloadReserved,
                                 WorkloadTraffic, WorkloadBlocked, WorkloadLogRead, WorkloadChecked, WorkloadSaved,
                                 WorkloadRestored, WorkloadTested, WorkloadAccessed, WorkloadRights, WorkloadRehearsed,
                                 WorkloadCodeRead>;

}  // namespace

/// What an entry changes in the state. Every kind is named and there is no catch-all, so a new kind does not compile
/// until it is added here.
class Effects {
 public:
  Effects(Ledger::State& state, std::uint64_t index, const Entry& entry)
      : state_(state), index_(index), entry_(entry), at_(std::max(entry.at, state.newest_at)) {}

  void operator()(const AgreementAdopted& adopted) const {
    state_.take_revision(adopted.rules);
    // Time is not looked at: an adoption with its quorum is one, even in a log whose times are wrong.
    if (auto next = state_.judge(adopted); next && entry_.agreement == adopted.version) {
      state_.adoptions.push_back({adopted.name, adopted.version, adopted.document, entry_.at, adopted.signed_by});
      state_.custody.adopt(state_.plan.get(), **next, state_.revision, index_, at_);
      if (state_.plan) state_.incidents.take_adoption(*state_.plan, **next, adopted.signed_by, position());
      if (state_.plan) state_.orders.delegations().adopt(*state_.plan, **next, at_);
      state_.staff.adopt(state_.plan.get(), **next, at_);
      state_.put_in_force(*std::move(next), entry_.at);
      // What it was declared for was a flow of the one before, which may give more now.
      state_.emergencies.end_all(at_);
      state_.tickets.end_all(at_);
    }
  }
  void operator()(const ServerStarted& started) const {
    state_.take_revision(started.rules);
    if (!started.is_restored()) return;
    state_.incidents.add(Incident::Kind::restore, {position(), position()});
    state_.orders.delegations().end_all(at_);  // The lost entries may include a revocation.
    state_.tickets.end_all(at_, true);
    if (state_.plan) state_.staff.await_check(*state_.plan, "", at_);
  }
  void operator()(const Refused& refused) const {
    if (state_.plan) state_.incidents.take_refusal(*state_.plan, entry_.party, refused, position());
  }

  void operator()(const Released& released) const {
    const auto flow = state_.find_flow(released.flow);
    if (flow) {
      const agreement::Flow& by = state_.plan->flows[*flow];
      state_.spend(by, released.subject, released.devices ? &*released.devices : nullptr, released.records, at_);
      state_.emergencies.count(released.flow, at_);
      if (released.ticket) state_.tickets.spend(*released.ticket, released.flow, released.subject);
      if (by.erase_within) {
        state_.notices.on_release(state_.plan->parties[by.to].name, *by.erase_within, released.subject);
      }
    }
    state_.count(state_.tally_of(entry_, released.flow, released.to, released.gives, flow), released.records,
                 released.size_bytes);
  }
  void operator()(const AggregateReleased& released) const {
    state_.take_aggregate(entry_, released);
    state_.emergencies.count(released.flow, at_);
  }
  void operator()(const LookupMissed& missed) const { state_.take_miss(missed.flow, at_); }
  void operator()(const QueryAnswered& answered) const { state_.take_miss(answered.flow, at_); }

  void operator()(const ModuleSubmitted& event) const {
    if (!state_.judge(entry_)) return;
    state_.take_module(entry_, event);
    state_.incidents.add(Incident::Kind::submission, {position(), position(), to_hex(event.hash.view())});
  }
  void operator()(const ModuleReleased& event) const {
    if (!state_.judge(entry_)) return;
    state_.take_module(entry_, event);
    state_.incidents.add(Incident::Kind::release, {position(), position(), event.module, "", event.version});
    if (state_.workloads.has_run(event.module)) state_.take_workload_release(event.module);
  }
  void operator()(const KindAmong<ModuleShown, ModuleWithdrawn> auto& event) const {
    if (state_.judge(entry_)) state_.take_module(entry_, event);
  }
  void operator()(const RunFailed& failed) const { state_.take_failed_run(entry_, failed); }
  void operator()(const JobStarted& started) const { state_.start_job(index_, entry_, started); }
  void operator()(const JobFinished& finished) const {
    // One that was not right brings nothing into force, so that what runs with it is found.
    if (state_.judge(entry_)) state_.finish_job(finished, entry_.at);
    state_.end_job(index_, entry_, finished.started);
  }
  void operator()(const JobFailed& failed) const { state_.end_job(index_, entry_, failed.started); }
  void operator()(const JobCancelled& cancelled) const { state_.end_job(index_, entry_, cancelled.started); }
  void operator()(const WorkloadKind auto&) const { state_.take_workload(index_, entry_); }

  void operator()(const SubjectObjected& event) const {
    state_.take_choice(event.subject, event.use, Choice::objected);
  }
  void operator()(const SubjectConsented& event) const {
    state_.take_choice(event.subject, event.use, Choice::consented);
  }
  void operator()(const ChoiceWithdrawn& event) const { state_.take_choice(event.subject, event.use, Choice::none); }
  void operator()(const SubjectRestricted& event) const {
    if (state_.plan) state_.interruptions.take_restriction(*state_.plan, event.subject, index_, at_);
    state_.restricted.insert(event.subject);
  }
  void operator()(const HoldPlaced& event) const { state_.restricted.insert(event.subject); }
  void operator()(const SubjectUnrestricted& event) const { state_.restricted.erase(event.subject); }
  void operator()(const ErasureAsked& event) const {
    if (state_.erased.contains(event.subject)) return;
    state_.erasing.insert(event.subject);
    state_.incidents.take_request(event.subject, position());
  }
  void operator()(const ErasureDone& event) const {
    if (!state_.erased.contains(event.subject)) {
      // The mirror has everybody, but an erasure that nobody requested would delete a living user of the app.
      if (state_.plan && state_.plan->mirrored_by && !event.cause) {
        const agreement::MirroredBy& mirror = *state_.plan->mirrored_by;
        state_.notices.on_release(state_.plan->parties[mirror.party].name, mirror.erase_within, event.subject);
      }
      state_.notices.on_erasure(index_, event.subject, at_);
    }
    state_.erasing.erase(event.subject);
    state_.incidents.take_erasure(event.subject);
    state_.restricted.erase(event.subject);
    state_.choices.forget(event.subject);
    state_.erased.add(event.subject);
  }

  void operator()(const OrderGiven& order) const {
    // One that was not right stops nothing and lets nothing go on, so that what leaves by it is found.
    if (state_.judge(entry_)) state_.take_order(index_, entry_, order);
  }
  void operator()(const CertificateUsed& used) const {
    if (state_.logs_certificates() && state_.judge(entry_)) state_.certificates.add(entry_.party, used, state_.orders);
  }
  void operator()(const SessionOpened& opened) const {
    if (opened.how == "key" && !opened.key && state_.logs_certificates() && state_.judge(entry_))
      state_.certificates.add_session(entry_.party, opened.until);
  }
  void operator()(const EmergencyEnded& ended) const {
    if (state_.judge(entry_)) state_.emergencies.end(ended.document, at_);
  }
  void operator()(const TicketAsked& asked) const {
    if (state_.judge(entry_)) state_.take_ticket(index_, entry_, asked);
  }
  void operator()(const TicketEnded& ended) const {
    if (state_.judge(entry_)) state_.tickets.end(ended.ticket, entry_.party, at_);
  }
  void operator()(const NoticesAcknowledged& acknowledged) const {
    if (!state_.judge(entry_)) return;
    const auto before = state_.notices.backlogs(at_);
    state_.notices.acknowledge(entry_.party, acknowledged.through);
    note_unchecked(acknowledged.notices);
    state_.incidents.take_notices(entry_.party, before, state_.notices, position());
  }
  void operator()(const NoticesReported& reported) const {
    // Without the private parts, the rules accept any name as the party.
    if (!state_.judge(entry_) || (state_.partial && !state_.knows(entry_.party))) return;
    state_.incidents.take_outcome(entry_.party, reported, state_.partial, position());
    if (parse_outcome(reported.outcome) == Outcome::not_checked) note_unchecked(reported.erasures.size());
    if (state_.partial) return;
    const auto before = state_.notices.backlogs(at_);
    state_.notices.report(entry_.party, reported);
    state_.incidents.take_notices(entry_.party, before, state_.notices, position());
  }

  void operator()(const EscrowFetched&) const {
    if (state_.judge(entry_)) state_.custody.take_fetch(entry_.party, {index_, at_});
  }
  void operator()(const EscrowRehearsed& rehearsed) const {
    if (!state_.judge(entry_)) return;
    state_.custody.take_rehearsal(rehearsed, {index_, at_});
    state_.incidents.take_rehearsal(entry_.party, rehearsed.backup, rehearsed.result == "passed", position());
  }
  void operator()(const EscrowStored&) const {
    if (!state_.judge(entry_)) return;
    Custody::Keyholder& holder = state_.custody.keyholders[entry_.party];
    holder.stored = holder.fetched;
  }
  void operator()(const KindAmong<HandoverStarted, HandoverStopped> auto& event) const {
    if (!state_.judge(entry_)) return;
    const auto next = read_document(state_.documents, event.successor.document);
    if (!next) return;  // Ledger::unread has the error.
    state_.custody.hand_over(event.successor, *next->plan, index_, at_);
    state_.custody.is_stopped = std::holds_alternative<HandoverStopped>(entry_.event);
  }
  void operator()(const RecoverySettled&) const {
    if (state_.judge(entry_)) state_.incidents.take_settlement(at_);
  }
  /// These kinds change nothing.
  void operator()(
      const KindAmong<Deposited, SubjectExported, RetentionSwept, RootKeyRotated, BackupTaken, ModuleLogRead,
                      RecordCorrected, RecordRemoved, SubjectsListed, SignInMailed, SubjectsRecreated> auto&) const {}

 private:
  /// Only a mirror is expected to check its erasures.
  void note_unchecked(std::uint64_t count) const {
    if (state_.plan && state_.plan->is_mirror(entry_.party))
      state_.incidents.take_unchecked(entry_.party, count, position());
  }
  LogPosition position() const { return {index_, at_}; }

  Ledger::State& state_;
  std::uint64_t index_;
  const Entry& entry_;
  UnixMillis at_;  ///< the entry's time, but not before the newest entry's
};

/// The same for an entry whose private part is withheld. Only the members of its leaf can be used.
class WithheldEffects {
 public:
  WithheldEffects(Ledger::State& state, std::uint64_t index, const Entry& entry)
      : state_(state), index_(index), entry_(entry) {}

  void operator()(const KindAmong<AgreementAdopted, ServerStarted> auto& event) const {
    state_.take_revision(event.rules);
  }
  void operator()(const Released& released) const {
    const auto flow = state_.find_flow(released.flow);
    if (flow) state_.emergencies.count(released.flow, std::max(entry_.at, state_.newest_at));
    state_.count(state_.tally_of(entry_, released.flow, released.to, released.gives, flow), 0, 0);
  }
  void operator()(const NoticesReported& reported) const { Effects(state_, index_, entry_)(reported); }
  void operator()(const RunFailed& failed) const { state_.take_failed_run(entry_, failed); }
  void operator()(const WorkloadKind auto&) const { state_.take_workload(index_, entry_); }
  void operator()(const TicketAsked& asked) const { Effects(state_, index_, entry_)(asked); }
  void operator()(const OrderGiven& order) const { Effects(state_, index_, entry_)(order); }

  /// These kinds change nothing without their private part, or never have one.
  void operator()(const KindAmong<
                  Deposited, Refused, SubjectExported, SubjectRestricted, SubjectUnrestricted, ErasureAsked,
                  ErasureDone, RetentionSwept, RootKeyRotated, BackupTaken, ModuleSubmitted, ModuleShown,
                  ModuleReleased, ModuleWithdrawn, ModuleLogRead, JobStarted, JobFinished, JobFailed, JobCancelled,
                  AggregateReleased, RecordCorrected, RecordRemoved, SubjectsListed, LookupMissed, SubjectObjected,
                  SubjectConsented, ChoiceWithdrawn, SessionOpened, EmergencyEnded, TicketEnded, NoticesAcknowledged,
                  QueryAnswered, HoldPlaced, CertificateUsed, EscrowFetched, EscrowStored, HandoverStarted,
                  HandoverStopped, EscrowRehearsed, RecoverySettled, SignInMailed, SubjectsRecreated> auto&) const {}

 private:
  Ledger::State& state_;
  std::uint64_t index_;
  const Entry& entry_;
};

void Ledger::apply(std::uint64_t index, const Entry& entry) {
  State& state = *state_;
  state.unread.reset();
  if (entry.is_withheld()) {
    state.partial = true;
    std::visit(WithheldEffects(state, index, entry), entry.event);
  } else {
    std::visit(Effects(state, index, entry), entry.event);
  }
  state.newest_at = std::max(state.newest_at, entry.at);
  state.staff.follow(state.tickets, state.newest_at);
  state.advance(state.newest_at);
}

void Ledger::State::take_revision(std::optional<std::uint32_t> stated) {
  revision = std::max(revision, stated.value_or(1));
}

bool Ledger::is_partial() const { return state_->partial; }
const std::optional<Error>& Ledger::unread() const { return state_->unread; }

std::optional<agreement::FlowIndex> Ledger::State::find_flow(std::string_view name) const {
  return plan ? plan->find_flow(name) : std::nullopt;
}

Ledger::Tally* Ledger::State::tally_of(const Entry& entry, std::string_view name, std::string_view to,
                                       std::string_view gives, std::optional<agreement::FlowIndex> flow) {
  const auto is_it = [&](const Tally& tally) {
    return tally.agreement == entry.agreement && tally.flow == name && tally.to == to && tally.gives == gives;
  };
  // Nearly always the flow's newest tally is the one; a search is for the first of a kind and for forgeries.
  std::uint32_t index = flow ? tally_of_flow[*flow] : kNoTally;
  if (index == kNoTally || !is_it(tallies[index])) {
    const auto found = std::find_if(tallies.begin(), tallies.end(), is_it);
    index = static_cast<std::uint32_t>(found - tallies.begin());
    if (found == tallies.end()) {
      if (tallies.size() == kTalliesMax) return nullptr;
      tallies.push_back(
          {std::string(name), std::string(to), std::string(gives), entry.agreement, 0, 0, 0, 0, entry.at, entry.at});
    }
    if (flow) tally_of_flow[*flow] = index;
  }
  tallies[index].last = std::max(tallies[index].last, entry.at);
  return &tallies[index];
}

void Ledger::State::count(Tally* tally, std::uint64_t records, std::uint64_t bytes) {
  if (!tally) return;
  tally->releases += 1;
  tally->records += records;
  tally->bytes += bytes;
}

const agreement::PlanPtr& Ledger::plan() const { return state_->plan; }
const std::vector<Ledger::Adoption>& Ledger::adoptions() const { return state_->adoptions; }
std::vector<Ledger::Tally> Ledger::tallies() const { return state_->tallies; }
bool Ledger::restricted(const Pseudonym& subject) const { return state_->restricted.contains(subject); }
bool Ledger::erasing(const Pseudonym& subject) const { return state_->erasing.contains(subject); }
bool Ledger::erased(const Pseudonym& subject) const { return state_->erased.contains(subject); }
const Notices& Ledger::notices() const { return state_->notices; }
std::string Ledger::mirror() const {
  return plan() && plan()->mirrored_by ? plan()->parties[plan()->mirrored_by->party].name : "";
}
bool Ledger::any_erased() const { return state_->erased.size() > 0; }

const std::map<Hash, Ledger::SubmittedModule>& Ledger::submitted_modules() const { return state_->submitted; }
const std::map<std::string, Ledger::ReleasedModule, std::less<>>& Ledger::module_releases() const {
  return state_->module_releases;
}
const Ledger::ReleasedModule* Ledger::released_module(std::string_view module) const {
  return state_->released_module(module);
}

std::vector<Pseudonym> Ledger::erasures_unfinished() const { return {state_->erasing.begin(), state_->erasing.end()}; }

namespace {

/// Entries go on from the newest, which a clock that was ahead may have dated days from `now`: room that is told from
/// there comes so much later.
Result<void> told_at(UnixMillis now, UnixMillis newest, Result<void> judged) {
  if (!judged && judged.error().retry_after_s > 0 && newest > now) {
    judged.error().retry_after_s += static_cast<int>(std::min<UnixMillis>((newest - now) / 1000, 100'000'000));
  }
  return judged;
}

}  // namespace

Result<void> Ledger::may_release(agreement::FlowIndex flow, const Pseudonym& subject, std::uint64_t records,
                                 UnixMillis now, const std::optional<std::uint64_t>& ticket) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  const UnixMillis at = std::max(now, state_->newest_at);
  HF_CHECK(state_->by_ticket(state_->plan->flows[flow], ticket, at));
  HF_CHECK(state_->may_flow(state_->plan->flows[flow], at));
  // A spent ticket or limit comes first, so that its error is the same whatever the subject's state is.
  HF_CHECK(state_->within_ticket(ticket, subject));
  HF_CHECK(told_at(now, at, state_->within_limits(state_->plan->flows[flow], subject, nullptr, records, at)));
  return state_->may_give(state_->plan->flows[flow], subject);
}

Result<void> Ledger::has_room(agreement::FlowIndex flow, UnixMillis now, const std::optional<std::uint64_t>& ticket,
                              const Pseudonym& subject) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  HF_CHECK(state_->within_ticket(ticket, subject));
  const UnixMillis at = std::max(now, state_->newest_at);
  return told_at(now, at, state_->within_limits(state_->plan->flows[flow], subject, nullptr, 1, at));
}

bool Ledger::may_use(const agreement::Flow& flow, const Pseudonym& subject, bool is_referenced) const {
  return state_->may_give(flow, subject, is_referenced).has_value();
}

std::map<std::string, Choice> Ledger::choices(const Pseudonym& subject) const { return state_->choices.of(subject); }

const Interruptions& Ledger::interruptions() const { return state_->interruptions; }

Result<void> Ledger::may_choose(std::string_view use) const {
  HF_ASSERT(state_->plan);
  return state_->may_choose(use);
}

Result<void> Ledger::may_look_up(agreement::FlowIndex flow, UnixMillis now) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  const UnixMillis at = std::max(now, state_->newest_at);
  HF_CHECK(state_->may_flow(state_->plan->flows[flow], at));
  return told_at(now, at, state_->within_misses(state_->plan->flows[flow], at));
}

std::vector<Ledger::Budget> Ledger::budgets(UnixMillis now) const {
  std::vector<Budget> out;
  now = std::max(now, state_->newest_at);
  for (std::size_t i = 0; i < state_->spendings.size(); ++i) {
    const agreement::Limit& limit = state_->plan->limits[i];
    const Spending& spending = state_->spendings[i];
    out.push_back({limit.name, limit.text, limit.amount, spending.spent(now), spending.renews_at(limit, now)});
  }
  return out;
}

}  // namespace holdfast::ledger
