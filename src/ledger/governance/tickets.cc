// Flows that give by request alone: a party asks with a purpose, another approves, and each release counts against the
// ticket that it names.
#include "ledger/governance/tickets.h"

#include <algorithm>

#include "agreement/sections/emergency.h"
#include "base/plain.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using State = Ledger::Ticket::State;

/// So many of a flow wait or are open at once, since each is kept in memory.
constexpr std::size_t kTicketsMax = 1000;
/// So many are kept of all, for whoever asks what became of one: the oldest that are over go first.
constexpr std::size_t kTicketsKept = 2000;
constexpr std::size_t kPurposeBytesMax = 500, kEngineerBytesMax = 200;

/// Of an order that was read: digits, below 2^53.
std::uint64_t number_in(const Order& order) {
  std::uint64_t out = 0;
  for (const char digit : order.name) out = out * 10 + static_cast<std::uint64_t>(digit - '0');
  return out;
}

std::string name_of(std::uint64_t number) { return "ticket " + std::to_string(number); }

Result<void> may_ask_for_flow(const agreement::Plan& plan, const evidence::TicketAsked& asked,
                              const evidence::Entry& entry) {
  const auto index = plan.find_flow(asked.flow);
  if (!index || plan.parties[plan.flows[*index].to].name != entry.party) {
    return fail(Code::refused, "release.recipient", shown(asked.flow),
                "the agreement in force has no such flow to this party");
  }
  if (!plan.flows[*index].request) {
    return fail(Code::refused, "ticket.needless", asked.flow,
                "this flow does not use tickets: only a flow with 'by: request' in the agreement does");
  }
  if (!entry.has_private_members() && !asked.staff && !asked.is_for_code) return {};
  return fail(Code::invalid, "ticket.engineer", asked.flow, "only a ticket for a workload names an engineer or an account");
}

Result<void> check_staff_access(const agreement::Workload& workload, const evidence::TicketAsked& asked,
                                const evidence::Entry& entry) {
  const bool wants_rights = asked.staff == evidence::TicketAsked::kRights;
  const bool has_rights = workload.staff && workload.staff->has_rights;
  const bool fits = wants_rights ? has_rights && (asked.subject || entry.is_withheld())
                                 : (!asked.subject || entry.is_withheld()) &&
                                       (!asked.staff || (asked.staff == evidence::TicketAsked::kPort && workload.has_staff_port()));
  if (fits) return {};
  return fail(Code::invalid, "ticket.account", workload.name,
              has_rights     ? "name the account that gets the rights (--account), by its id in the app"
              : wants_rights ? "the agreement has 'rights: none', so a ticket only opens the staff port; omit --account"
                             : "the workload has no port for staff, so a ticket would open nothing");
}

Result<void> may_ask_for_workload(const agreement::Plan& plan, const agreement::Workload& workload,
                                  const evidence::TicketAsked& asked, const evidence::Entry& entry) {
  const auto party = plan.find_party(entry.party);
  const agreement::LogAccess* terms = workload.logs ? &*workload.logs : nullptr;
  if (asked.staff) terms = workload.staff ? &*workload.staff : nullptr;
  if (asked.is_for_code) terms = workload.code && !asked.staff ? &*workload.code : nullptr;
  if (!party || !terms || std::ranges::count(terms->readers, *party) == 0) {
    return fail(Code::refused, "release.recipient", workload.name,
                std::string("the agreement in force does not list this party under the workload's ") +
                    (asked.is_for_code ? "'code'" : asked.staff ? "'staff'" : "'logs'"));
  }
  HF_CHECK(check_staff_access(workload, asked, entry));
  const std::string engineer = asked.engineer.value_or("");
  const bool is_named = !engineer.empty() || asked.is_for_code;
  if (entry.is_withheld() || (is_named && engineer.size() <= kEngineerBytesMax && is_plain_line(engineer))) {
    return {};
  }
  return fail(Code::invalid, "ticket.engineer", workload.name,
              std::string("name the engineer who will ") + (asked.staff ? "administer the app" : "read the output") +
                  " (--engineer), on one line of at most 200 bytes");
}

}  // namespace

// ---- What is kept

const Ledger::Ticket* Tickets::find(std::uint64_t number) const {
  const auto found = all_.find(number);
  return found == all_.end() ? nullptr : &found->second.ticket;
}

Tickets::Held* Tickets::held(std::uint64_t number) {
  const auto found = all_.find(number);
  return found == all_.end() ? nullptr : &found->second;
}

std::vector<Ledger::Ticket> Tickets::all() const {
  std::vector<Ticket> out;
  for (const auto& [number, held] : all_) out.push_back(held.ticket);
  return out;
}

std::uint64_t Tickets::lowest_free_number() const {
  return std::max(kAboveAnyIndex, all_.empty() ? 0 : all_.rbegin()->first) + 1;
}

bool Tickets::any_open(std::string_view flow, UnixMillis at) const {
  return std::ranges::any_of(
      all_, [&](const auto& each) { return each.second.ticket.stands(at) && each.second.ticket.flow == flow; });
}

std::size_t Tickets::count(std::string_view flow, UnixMillis at) const {
  return static_cast<std::size_t>(std::ranges::count_if(all_, [&](const auto& each) {
    const Ticket& ticket = each.second.ticket;
    return ticket.flow == flow && (ticket.stands(at) || ticket.waits(at));
  }));
}

bool Tickets::counts(std::uint64_t number, const Pseudonym& subject) const {
  const auto found = all_.find(number);
  return found != all_.end() && found->second.subjects.contains(subject);
}

void Tickets::add(Ticket asked) {
  const std::uint64_t number = asked.number;
  const UnixMillis now = asked.asked_at;
  for (auto& each : all_) {
    if (!each.second.ticket.stands(now)) each.second.subjects = {};
  }
  all_.emplace(number, Held{std::move(asked), {}});
  for (auto each = all_.begin(); each != all_.end() && all_.size() > kTicketsKept;) {
    const Ticket& ticket = each->second.ticket;
    each = ticket.stands(now) || ticket.waits(now) ? std::next(each) : all_.erase(each);
  }
}

const Ledger::Ticket* Tickets::take(const Ledger::Suspension& given, const agreement::Plan& plan) {
  Held* const found = given.says.what == Order::What::ticket ? held(number_in(given.says)) : nullptr;
  if (!found) return nullptr;
  Ticket& ticket = found->ticket;
  ticket.answer = given;
  if (given.says.does == Order::Does::approve) {
    ticket.state = State::approved;
    ticket.lasts = given.says.lasts.value_or(std::chrono::minutes(0));
    ticket.subjects_most = given.says.subjects;
    ticket.until = given.since + std::chrono::milliseconds(ticket.lasts).count();
    if (ticket.is_for_staff() && plan.until) ticket.until = std::min(ticket.until, plan.until->ends());
    return &ticket;
  }
  ticket.state = State::refused;
  ticket.until = given.since;
  found->subjects = {};
  return nullptr;
}

void Tickets::end(std::uint64_t number, std::string_view by, UnixMillis at) {
  Held* const found = held(number);
  if (!found || found->ticket.state == State::refused || found->ticket.state == State::ended) return;
  found->ticket.state = State::ended;
  found->ticket.ended_by = by;
  found->ticket.until = std::min(found->ticket.until, at);
  found->subjects = {};
}

void Tickets::end_all(UnixMillis at, bool only_of_staff) {
  for (const auto& each : all_) {
    if (!only_of_staff || each.second.ticket.is_for_staff()) end(each.first, "", at);
  }
}

void Tickets::spend(std::uint64_t number, std::string_view flow, const Pseudonym& subject) {
  Held* const found = held(number);
  if (!found || found->ticket.flow != flow) return;
  ++found->ticket.releases;
  // A forged log may have more of them: they are findings, and counted no further.
  if (found->subjects.size() <= found->ticket.subjects_most && !found->subjects.contains(subject)) {
    found->subjects.add(subject);
    ++found->ticket.subjects;
  }
}

void Tickets::encode(SnapshotWriter& writer) const {
  Bytes& out = writer.bytes();
  put_varint(out, all_.size());
  for (const auto& [number, held] : all_) {
    const Ticket& each = held.ticket;
    put_varint(out, number);
    put_sized(out, each.flow);
    put_sized(out, each.party);
    put_sized(out, each.purpose);
    put_u64(out, static_cast<std::uint64_t>(each.asked_at));
    put_u64(out, static_cast<std::uint64_t>(each.until));
    put_varint(out, static_cast<std::uint64_t>(each.lasts.count()));
    for (const std::uint64_t count : {each.subjects_most, each.subjects, each.releases}) put_varint(out, count);
    out.push_back(static_cast<char>(static_cast<unsigned>(each.state) | static_cast<unsigned>(each.access) << 4));
    put_sized(out, each.ended_by);
    out.push_back(each.answer ? 1 : 0);
    if (each.answer) put_suspension(out, *each.answer);
    if (each.is_for_workload()) put_sized(out, each.engineer);
    if (each.is_for_staff()) put_sized(out, each.account ? each.account->view() : "");
    held.subjects.encode(writer);
  }
}

void Tickets::decode(SnapshotReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Held held;
    Ticket& each = held.ticket;
    each.number = in.varint();
    each.flow = in.sized();
    each.party = in.sized();
    each.purpose = in.sized();
    each.asked_at = static_cast<UnixMillis>(in.u64());
    each.until = static_cast<UnixMillis>(in.u64());
    each.lasts = std::chrono::minutes(static_cast<std::int64_t>(in.varint()));
    for (std::uint64_t* count : {&each.subjects_most, &each.subjects, &each.releases}) *count = in.varint();
    const std::uint8_t packed = in.u8();
    each.state = static_cast<State>(packed % 16);
    each.access = static_cast<Ticket::Access>(packed / 16);
    if (each.state > State::ended || each.access > Ticket::Access::code) return in.fail();
    each.ended_by = in.sized();
    const std::uint8_t answered = in.u8();
    if (answered > 1) return in.fail();
    if (answered == 1) each.answer = take_suspension(in);
    if (each.is_for_workload()) each.engineer = in.sized();
    if (each.is_for_staff()) each.account = Pseudonym::from(in.sized());
    held.subjects.decode(in);
    const std::uint64_t number = each.number;
    if (!all_.emplace(number, std::move(held)).second) return in.fail();
  }
  if (empty()) in.fail();  // then the snapshot has no place for them
}

// ---- What is right

Result<void> Ledger::State::may_ask(const evidence::TicketAsked& asked, const evidence::Entry& entry) const {
  const UnixMillis at = entry.at;
  const auto index = find_flow(asked.flow);
  const agreement::Workload* const workload = index ? nullptr : plan->find_workload(asked.flow);
  HF_CHECK(workload ? may_ask_for_workload(*plan, *workload, asked, entry) : may_ask_for_flow(*plan, asked, entry));
  HF_CHECK(workload ? in_term(at) : in_term(plan->flows[*index], at));
  if (asked.staff) HF_CHECK(may_administer(asked.flow, entry.party, at));
  if (asked.purpose.empty() || asked.purpose.size() > kPurposeBytesMax || !is_plain_line(asked.purpose)) {
    return fail(Code::invalid, "ticket.purpose", asked.flow,
                "state the purpose on one line of at most " + std::to_string(kPurposeBytesMax) +
                    " bytes; it is public in the evidence, so do not name anybody");
  }
  const agreement::Request& terms = *plan->ticket_terms(asked.flow, opened_by(asked));
  const auto most = std::chrono::duration_cast<std::chrono::minutes>(terms.at_most).count();
  if (asked.minutes == 0 || asked.minutes > static_cast<std::uint64_t>(most) || (asked.subjects == 0 && !workload) ||
      asked.subjects > terms.subjects) {
    const std::string minutes = " to 1 to " + std::to_string(most) + " minutes";
    return fail(Code::refused, "ticket.large", asked.flow,
                workload ? "the agreement limits a ticket for this workload" + minutes + ", without a number of subjects"
                         : "the agreement limits a ticket for this flow" + minutes + " and 1 to " +
                               std::to_string(terms.subjects) + " subjects");
  }
  if (asked.ticket && *asked.ticket < tickets.lowest_free_number()) {
    return fail(Code::conflict, "ticket.number", asked.flow,
                "a ticket that states its number must have one above 2^40 and above those of all earlier tickets");
  }
  if (tickets.count(asked.flow, at) < kTicketsMax) return {};
  return fail(
      Code::refused, "ticket.many", asked.flow,
      std::to_string(kTicketsMax) + " tickets for this flow are pending or open; end those that are not needed");
}

Result<void> Ledger::State::may_answer(const Order& order, const std::vector<agreement::PartyIndex>& signed_by,
                                       UnixMillis at) const {
  const std::uint64_t number = number_in(order);
  const Ticket* const ticket = tickets.find(number);
  const agreement::Request* const request = ticket ? plan->ticket_terms(order.flow, ticket->opens()) : nullptr;
  if (!ticket || !request || ticket->flow != order.flow || ticket->is_for_workload() != order.is_for_workload ||
      ticket->is_for_staff() != order.is_for_staff) {
    return fail(Code::not_found, "ticket.unknown", order.name,
                "this ticket was not requested for this flow (holdfast ticket list)");
  }
  const bool approves = order.does == Order::Does::approve;
  if (!ticket->waits(at) && (approves || !ticket->stands(at))) {
    return fail(Code::conflict, "ticket.answered", ticket->flow,
                name_of(number) + " is not awaiting approval: it is " + std::string(ticket->state_at(at)));
  }
  if (approves && (*order.lasts > ticket->lasts || order.subjects > ticket->subjects_most)) {
    return fail(Code::refused, "ticket.large", ticket->flow,
                name_of(number) +
                    " cannot be approved for more than was requested: " + std::to_string(ticket->lasts.count()) +
                    " minutes" +
                    (order.is_for_workload ? "" : " and " + std::to_string(ticket->subjects_most) + " subjects"));
  }
  if (approves && order.is_for_staff) HF_CHECK(may_administer(ticket->flow, ticket->party, at));
  if (std::ranges::find(signed_by, request->approver) != signed_by.end()) return {};
  return fail(Code::refused, "ticket.approver", ticket->flow,
              "the agreement requires '" + plan->parties[request->approver].name +
                  "' to approve or refuse this ticket, but that party did not sign this order");
}

Result<void> Ledger::State::may_end(const evidence::TicketEnded& ended, std::string_view party, UnixMillis at) const {
  const Ticket* const ticket = tickets.find(ended.ticket);
  if (!ticket || (!ticket->stands(at) && !ticket->waits(at))) {
    return fail(Code::not_found, "ticket.unknown", std::to_string(ended.ticket),
                "no ticket with this number is pending or open");
  }
  const agreement::Request* const request = plan->ticket_terms(ticket->flow, ticket->opens());
  const bool approver = request && plan->parties[request->approver].name == party;
  return approver || ticket->party == party || is_trustee(party) ? Result<void>() : wrong_party(party, "ticket.ended");
}

Result<void> Ledger::State::by_ticket(const agreement::Flow& flow, const std::optional<std::uint64_t>& number,
                                      UnixMillis at) const {
  if (!flow.request) {
    if (!number) return {};
    return fail(Code::refused, "ticket.needless", flow.name, "this flow does not use tickets, but the entry names one");
  }
  if (!number) {
    return fail(Code::refused, "ticket.missing", flow.name,
                "this flow releases data " + agreement::describe_by(*plan, flow) +
                    ". Ask for a ticket (holdfast ticket ask " + flow.name +
                    " --purpose '…'), and pass it with --ticket NUMBER or the header Holdfast-Ticket");
  }
  HF_CHECK(open_ticket(flow.name, *number, at, agreement::TicketFor::data));
  return {};
}

Result<const Ledger::Ticket*> Ledger::State::open_ticket(const std::string& name, std::uint64_t number,
                                                         UnixMillis at, agreement::TicketFor what) const {
  const Ticket* const ticket = tickets.find(number);
  if (!ticket || ticket->flow != name || ticket->opens() != what) {
    return fail(Code::refused, "ticket.unknown", name,
                "there is no " + name_of(number) + " for this flow or workload, or it ended long ago (holdfast ticket list)");
  }
  if (ticket->stands(at)) return ticket;
  if (ticket->waits(at)) {
    return fail(
        Code::refused, "ticket.waits", name,
        name_of(number) + " is waiting for '" + plan->parties[plan->ticket_terms(name, what)->approver].name + "' to approve it");
  }
  if (ticket->state == Ticket::State::refused) {
    return fail(Code::refused, "ticket.refused", name,
                name_of(number) + " was refused at " + to_rfc3339(ticket->until) + ": " + ticket->answer->says.reason);
  }
  const std::string how = ticket->state == Ticket::State::asked ? "was not answered within 7 days"
                                                                : "ended at " + to_rfc3339(ticket->until);
  return fail(Code::refused, "ticket.ended", name,
              name_of(number) + " " + how + "; ask for another: holdfast ticket ask " + name);
}

Result<void> Ledger::State::within_ticket(const std::optional<std::uint64_t>& number, const Pseudonym& subject) const {
  const Ticket* const ticket = number ? tickets.find(*number) : nullptr;
  if (!ticket || ticket->subjects < ticket->subjects_most || tickets.counts(*number, subject)) return {};
  return fail(
      Code::refused, "ticket.spent", ticket->flow,
      name_of(*number) + " has reached its limit on subjects (" + std::to_string(ticket->subjects_most) +
          "); those can still be read. People whom their records reference count too. For more, request another "
          "ticket: holdfast ticket ask " +
          ticket->flow);
}

void Ledger::State::take_ticket(std::uint64_t index, const evidence::Entry& entry, const evidence::TicketAsked& asked) {
  Ticket ticket;
  ticket.number = asked.ticket.value_or(index);
  ticket.flow = asked.flow;
  ticket.party = entry.party;
  ticket.purpose = asked.purpose;
  ticket.engineer = asked.engineer.value_or("");
  if (asked.staff)
    ticket.access = asked.staff == evidence::TicketAsked::kRights ? Ticket::Access::rights : Ticket::Access::port;
  if (asked.is_for_code) ticket.access = Ticket::Access::code;
  if (!entry.is_withheld()) ticket.account = asked.subject;
  ticket.asked_at = std::max(entry.at, newest_at);
  ticket.until = ticket.asked_at + kOrderLasts.count();
  ticket.lasts = std::chrono::minutes(static_cast<std::int64_t>(asked.minutes));
  ticket.subjects_most = asked.subjects;
  tickets.add(std::move(ticket));
}

agreement::TicketFor opened_by(const evidence::TicketAsked& asked) {
  using enum agreement::TicketFor;
  return asked.is_for_code ? code : asked.staff ? staff : data;
}

agreement::TicketFor Ledger::Ticket::opens() const {
  using enum agreement::TicketFor;
  return access == Access::code ? code : is_for_staff() ? staff : data;
}

std::string_view Ledger::Ticket::state_at(UnixMillis now) const {
  if (waits(now)) return "waiting";
  if (stands(now)) return "open";
  return state == State::refused ? "refused" : "ended";
}

std::vector<Ledger::Ticket> Ledger::tickets() const { return state_->tickets.all(); }
std::uint64_t Ledger::lowest_free_ticket() const { return state_->tickets.lowest_free_number(); }
const Ledger::Ticket* Ledger::ticket(std::uint64_t number) const { return state_->tickets.find(number); }

Result<void> Ledger::may_ask(const evidence::Entry& asked) const {
  return state_->may_ask(std::get<evidence::TicketAsked>(asked.event), asked);
}

Result<void> Ledger::by_ticket(agreement::FlowIndex flow, const std::optional<std::uint64_t>& ticket,
                               UnixMillis now) const {
  HF_ASSERT(state_->plan && flow < state_->plan->flows.size());
  return state_->by_ticket(state_->plan->flows[flow], ticket, time(now));
}

}  // namespace holdfast::ledger
