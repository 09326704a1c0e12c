// Tickets: a party asks for something by a flow that gives by request alone, and another approves it by an order. What
// each may is decided by the ledger; here the asking and the ending get on record.
#include <boost/json.hpp>

#include "base/json.h"
#include "ledger/governance/staff_rights.h"
#include "ledger/governance/tickets.h"
#include "trustee/governance/governance.h"
#include "trustee/governance/orders.h"
#include "trustee/impl.h"
#include "trustee/read/exit.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using Ticket = ledger::Ledger::Ticket;

/// What the mirror has reported of an approved ticket's rights.
std::string_view rights_state(const ledger::StaffRights::Grant* grant, UnixMillis now) {
  if (!grant) return "ended";
  return !grant->is_open(now) ? "ending" : grant->granted_at != 0 ? "granted" : "pending";
}

json::object describe(const Ticket& each, const ledger::Ledger& ledger, UnixMillis now) {
  json::object out{{"ticket", each.number},
                   {"flow", each.flow},
                   {"party", each.party},
                   {"state", each.state_at(now)},
                   {"purpose", each.purpose},
                   {"subjects", each.subjects_most},
                   {"for", ledger::lasts_text(each.lasts)},
                   {"asked", to_rfc3339(each.asked_at)},
                   {"until", to_rfc3339(each.until)}};
  if (each.is_for_workload()) out["workload"] = each.flow;
  if (each.access == Ticket::Access::code) out["code"] = true;
  const bool gives_rights = each.access == Ticket::Access::rights;
  if (each.is_for_staff()) out["staff"] = gives_rights ? evidence::TicketAsked::kRights : evidence::TicketAsked::kPort;
  const ledger::StaffRights::Grant* const grant = ledger.staff().grant(each.number);
  if (gives_rights && (grant || (each.answer && each.state != Ticket::State::refused)))
    out["rights"] = rights_state(grant, now);
  const agreement::Request* const request = ledger.plan()->ticket_terms(each.flow, each.opens());
  if (each.waits(now) && request) out["approver"] = ledger.plan()->parties[request->approver].name;
  if (each.answer) {
    out["signed-by"] = json::value_from(each.answer->signed_by);
    if (!each.answer->says.reason.empty()) out["reason"] = each.answer->says.reason;
    out["counted"] = each.subjects;
    out["releases"] = each.releases;
  }
  if (!each.ended_by.empty()) out["ended-by"] = each.ended_by;
  const UnixMillis expires = each.answer ? each.answer->since + std::chrono::milliseconds(each.lasts).count()
                                         : each.asked_at + ledger::kOrderLasts.count();
  if (each.state_at(now) == "ended" && each.until < expires) out["ended-early"] = true;
  return out;
}

/// {"flow":"support","purpose":"…","for":"2h","subjects":5}; of the last two, what is left out is as long as the
/// agreement lets a ticket last, and one subject. `account` gets the id of the account that is to have rights.
Result<evidence::TicketAsked> read_asked(const agreement::Plan& plan, std::string_view text, std::string& account) {
  const auto malformed = [] {
    return fail(Code::invalid, "request.json", "",
                "expected {\"flow\": \"…\", \"purpose\": \"…\", \"for\": \"2h\", \"subjects\": 5}; the last two are "
                "optional");
  };
  boost::system::error_code wrong;
  const json::value parsed = json::parse(text, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  if (!members || json_members(text) != members->size()) return malformed();
  evidence::TicketAsked out;
  std::optional<std::chrono::minutes> lasts;
  bool is_for_staff = false;
  for (const auto& [name, value] : *members) {
    const std::string member(name);
    const auto expected = [&member](const char* what) { return fail(Code::invalid, "request.json", member, what); };
    if (name == "flow" || name == "purpose" || name == "engineer") {
      if (!value.is_string()) return expected("expected a text in quotes");
      (name == "flow" ? out.flow : name == "purpose" ? out.purpose : out.engineer.emplace()) = value.get_string();
    } else if (name == "account") {
      if (!value.is_string() || value.get_string().empty()) return expected("expected the account's id, in quotes");
      account = value.get_string();
    } else if (name == "staff" || name == "code") {
      if (!value.is_bool()) return expected("expected true or false");
      (name == "staff" ? is_for_staff : out.is_for_code) = value.get_bool();
    } else if (name == "for") {
      lasts = value.is_string() ? ledger::parse_lasts(value.get_string()) : std::nullopt;
      if (!lasts) return expected(R"(expected whole hours or whole minutes, such as "2h", or "90m" for 1h30m)");
      out.minutes = static_cast<std::uint64_t>(lasts->count());
    } else if (name == "subjects") {
      if (!value.is_int64() || value.get_int64() < 1)
        return expected("expected a whole number of at least 1, without quotes");
      out.subjects = static_cast<std::uint64_t>(value.get_int64());
    } else {
      return malformed();
    }
  }
  if (out.flow.empty()) return malformed();
  const agreement::Workload* const workload = plan.find_workload(out.flow);
  const bool has_only_staff = workload && workload->staff && !workload->logs && !plan.find_flow(out.flow);
  if (is_for_staff || !account.empty() || (has_only_staff && !out.is_for_code))
    out.staff = account.empty() ? evidence::TicketAsked::kPort : evidence::TicketAsked::kRights;
  const agreement::Request* const terms = plan.ticket_terms(out.flow, ledger::opened_by(out));
  if (!lasts && terms) out.minutes = static_cast<std::uint64_t>(terms->at_most.count()) / 60;
  if (out.subjects == 0 && plan.find_flow(out.flow)) out.subjects = 1;
  return out;
}

}  // namespace

json::array tickets_json(const ledger::Ledger& ledger, UnixMillis now, bool all) {
  json::array out;
  now = ledger.time(now);
  for (const Ticket& each : ledger.tickets()) {
    if (all || each.waits(now) || each.stands(now)) out.push_back(describe(each, ledger, now));
  }
  return out;
}

Task<TicketOpened> Governance::ask_ticket(Caller caller, std::string wanted) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<TicketOpened> {
    auto asked = [&]() -> Result<TicketOpened> {
      HF_TRY(const auto active, impl_->active());
      HF_TRY(const auto party, impl_->party(*active, caller));
      std::string account;
      HF_TRY(auto ticket, read_asked(*active->plan, wanted, account));
      const agreement::Workload* const workload = active->plan->find_workload(ticket.flow);
      if (!workload) HF_CHECK(find_flow(*active->plan, party, ticket.flow));
      if (workload && !account.empty()) {
        // Only a party that may have this ticket learns whether the id is known.
        ticket.subject.emplace();
        const evidence::Entry trial{impl_->clock.now(), active->plan->version, caller.name, ticket};
        HF_CHECK(impl_->state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_ask(trial); }));
        HF_TRY(ticket.subject, impl_->role.leader().staff.prepare_ticket(*workload, account));
      }
      std::unique_lock numbering(numbering_tickets_, std::defer_lock);
      if (impl_->vault->lifecycle().restored_at()) {
        // The clock gives numbers that no lost history has used.
        numbering.lock();
        ticket.ticket = std::max(static_cast<std::uint64_t>(impl_->clock.now()),
                                 impl_->state->ledger([](const ledger::Ledger& l) { return l.lowest_free_ticket(); }));
      }
      HF_TRY(const auto appended, impl_->append_now(caller.name, ticket));
      return TicketOpened{ticket.ticket.value_or(appended.index), appended.index, ticket.staff.value_or("")};
    }();
    if (asked) return asked;
    impl_->refuse(caller, "ticket", {}, asked.error());
    return std::unexpected<Error>(std::move(asked).error());
  });
}

Task<std::uint64_t> Governance::end_ticket(Caller caller, std::uint64_t ticket) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    const auto ended = impl_->append_now(caller.name, evidence::TicketEnded{ticket});
    if (ended) return ended->index;
    impl_->refuse(caller, "ticket", {}, ended.error());
    return std::unexpected<Error>(ended.error());
  });
}

Result<std::string> Governance::tickets() const {
  HF_TRY(const auto active, impl_->active());
  return impl_->state->ledger([&](const ledger::Ledger& ledger) {
    return json::serialize(json::object{{"agreement", active->plan->agreement},
                                        {"tickets", tickets_json(ledger, impl_->clock.now(), true)}});
  });
}

}  // namespace holdfast::trustee
