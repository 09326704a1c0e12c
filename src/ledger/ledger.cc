#include "ledger/ledger.h"

#include <algorithm>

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

bool is_about_module(const Event& event) {
  return std::holds_alternative<ModuleSubmitted>(event) || std::holds_alternative<ModuleShown>(event) ||
         std::holds_alternative<ModuleReleased>(event) || std::holds_alternative<ModuleWithdrawn>(event);
}

std::uint32_t stated_revision(const Event& event) {
  if (const auto* started = std::get_if<ServerStarted>(&event)) return started->rules.value_or(1);
  if (const auto* adopted = std::get_if<AgreementAdopted>(&event)) return adopted->rules.value_or(1);
  return 1;
}

/// What an entry does to sets of subjects; the other kinds change nothing here.
struct SubjectEffects {
  PseudonymSet& restricted;
  std::set<Pseudonym>& erasing;
  Numbers& erased;
  Choices& choices;

  void operator()(const SubjectRestricted& event) const { restricted.insert(event.subject); }
  void operator()(const HoldPlaced& event) const { restricted.insert(event.subject); }
  void operator()(const SubjectUnrestricted& event) const { restricted.erase(event.subject); }
  void operator()(const ErasureAsked& event) const {
    if (!erased.contains(event.subject)) erasing.insert(event.subject);
  }
  void operator()(const ErasureDone& event) const {
    erasing.erase(event.subject);
    restricted.erase(event.subject);
    choices.forget(event.subject);
    erased.add(event.subject);
  }
  void operator()(const auto&) const {}
};

}  // namespace

void Ledger::apply(std::uint64_t index, const Entry& entry) {
  State& state = *state_;
  state.unread.reset();
  state.revision = std::max(state.revision, stated_revision(entry.event));
  if (is_about_workload(entry.event)) {
    state.take_workload(index, entry);
  } else if (entry.is_withheld()) {
    state.take_withheld(entry);
  } else if (const auto* adopted = std::get_if<AgreementAdopted>(&entry.event)) {
    // Time is not looked at: an adoption with its quorum is one, even in a log whose times are wrong.
    if (auto next = state.judge(*adopted); next && entry.agreement == adopted->version) {
      state.adoptions.push_back({adopted->name, adopted->version, adopted->document, entry.at, adopted->signed_by});
      state.put_in_force(*std::move(next), entry.at);
      // What it was declared for was a flow of the one before, which may give more now.
      state.emergencies.end_all(std::max(entry.at, state.newest_at));
      state.tickets.end_all(std::max(entry.at, state.newest_at));
    }
  } else if (const auto* released = std::get_if<Released>(&entry.event)) {
    const auto flow = state.find_flow(released->flow);
    if (flow) {
      const UnixMillis at = std::max(entry.at, state.newest_at);
      const auto& devices = released->devices;
      state.spend(state.plan->flows[*flow], released->subject, devices ? &*devices : nullptr, released->records, at);
      state.emergencies.count(released->flow, at);
      if (released->ticket) state.tickets.spend(*released->ticket, released->flow, released->subject);
      if (const agreement::Flow& by = state.plan->flows[*flow]; by.erase_within) {
        state.notices.on_release(state.plan->parties[by.to].name, *by.erase_within, released->subject);
      }
    }
    state.count(state.tally_of(entry, released->flow, released->to, released->gives, flow), released->records,
                released->size_bytes);
  } else if (const auto* aggregate = std::get_if<AggregateReleased>(&entry.event)) {
    state.take_aggregate(entry, *aggregate);
    state.emergencies.count(aggregate->flow, std::max(entry.at, state.newest_at));
  } else if (const auto* missed = std::get_if<LookupMissed>(&entry.event)) {
    state.take_miss(missed->flow, std::max(entry.at, state.newest_at));
  } else if (const auto* answered = std::get_if<QueryAnswered>(&entry.event)) {
    state.take_miss(answered->flow, std::max(entry.at, state.newest_at));
  } else if (is_about_module(entry.event)) {
    if (state.judge(entry)) state.take_module(entry);
  } else if (const auto* failed_run = std::get_if<RunFailed>(&entry.event)) {
    state.take_failed_run(entry, *failed_run);
  } else if (const auto* started = std::get_if<JobStarted>(&entry.event)) {
    state.start_job(index, entry, *started);
  } else if (const auto* finished = std::get_if<JobFinished>(&entry.event)) {
    // One that was not right brings nothing into force, so that what runs with it is found.
    if (state.judge(entry)) state.finish_job(*finished, entry.at);
    state.end_job(index, entry, finished->started);
  } else if (const auto* failed = std::get_if<JobFailed>(&entry.event)) {
    state.end_job(index, entry, failed->started);
  } else if (const auto* cancelled = std::get_if<JobCancelled>(&entry.event)) {
    state.end_job(index, entry, cancelled->started);
  } else if (const auto* objected = std::get_if<SubjectObjected>(&entry.event)) {
    state.take_choice(objected->subject, objected->use, Choice::objected);
  } else if (const auto* consented = std::get_if<SubjectConsented>(&entry.event)) {
    state.take_choice(consented->subject, consented->use, Choice::consented);
  } else if (const auto* withdrawn = std::get_if<ChoiceWithdrawn>(&entry.event)) {
    state.take_choice(withdrawn->subject, withdrawn->use, Choice::none);
  } else if (const auto* order = std::get_if<OrderGiven>(&entry.event)) {
    // One that was not right stops nothing and lets nothing go on, so that what leaves by it is found.
    if (state.judge(entry)) state.take_order(index, entry, *order);
  } else if (const auto* ended = std::get_if<EmergencyEnded>(&entry.event)) {
    if (state.judge(entry)) state.emergencies.end(ended->document, std::max(entry.at, state.newest_at));
  } else if (const auto* asked = std::get_if<TicketAsked>(&entry.event)) {
    if (state.judge(entry)) state.take_ticket(index, entry, *asked);
  } else if (const auto* over = std::get_if<TicketEnded>(&entry.event)) {
    if (state.judge(entry)) state.tickets.end(over->ticket, entry.party, std::max(entry.at, state.newest_at));
  } else if (const auto* acknowledged = std::get_if<NoticesAcknowledged>(&entry.event)) {
    if (state.judge(entry)) state.notices.acknowledge(entry.party, acknowledged->through);
  } else {
    if (const auto* done = std::get_if<ErasureDone>(&entry.event); done && !state.erased.contains(done->subject)) {
      state.notices.on_erasure(index, done->subject, std::max(entry.at, state.newest_at));
    }
    if (const auto* restricted = std::get_if<SubjectRestricted>(&entry.event); restricted && state.plan) {
      state.interruptions.take_restriction(*state.plan, restricted->subject, index,
                                           std::max(entry.at, state.newest_at));
    }
    std::visit(SubjectEffects{state.restricted, state.erasing, state.erased, state.choices}, entry.event);
  }
  state.newest_at = std::max(state.newest_at, entry.at);
  state.advance(state.newest_at);
}

void Ledger::State::take_withheld(const Entry& entry) {
  partial = true;
  if (const auto* released = std::get_if<Released>(&entry.event)) {
    const auto flow = find_flow(released->flow);
    if (flow) emergencies.count(released->flow, std::max(entry.at, newest_at));
    count(tally_of(entry, released->flow, released->to, released->gives, flow), 0, 0);
  } else if (const auto* failed = std::get_if<RunFailed>(&entry.event)) {
    take_failed_run(entry, *failed);
  }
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

Result<void> Ledger::has_room(agreement::FlowIndex flow, UnixMillis now,
                              const std::optional<std::uint64_t>& ticket) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  const Pseudonym anybody;
  HF_CHECK(state_->within_ticket(ticket, anybody));
  const UnixMillis at = std::max(now, state_->newest_at);
  return told_at(now, at, state_->within_limits(state_->plan->flows[flow], anybody, nullptr, 1, at));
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
