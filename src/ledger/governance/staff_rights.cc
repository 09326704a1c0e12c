#include "ledger/governance/staff_rights.h"

#include <algorithm>

#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using Period = StaffRights::Period;
using RightsEntry = evidence::WorkloadRights;

constexpr UnixMillis kPeriodDayMs = std::chrono::milliseconds(std::chrono::days(1)).count();

void add_period(std::vector<Period>& periods, const Period& added) {
  const auto last = std::find_if(periods.rbegin(), periods.rend(), [&](const Period& each) {
    return std::tie(each.workload, each.party, each.countries, each.is_abroad) ==
           std::tie(added.workload, added.party, added.countries, added.is_abroad);
  });
  if (last == periods.rend() || added.from / kPeriodDayMs > last->until / kPeriodDayMs + 1 ||
      last->from / kPeriodDayMs > added.until / kPeriodDayMs + 1) {
    return periods.push_back(added);
  }
  last->from = std::min(last->from, added.from);
  last->until = std::max(last->until, added.until);
}

/// Rights can be used after the ticket's end, until they are revoked or the ports close.
Period period_until(const StaffRights::Grant& grant, UnixMillis now) {
  Period out = grant.period;
  out.until = std::min(now, out.until + (grant.has_rights ? grant.confirm_within_ms : 0));
  return out;
}

Period unticketed_period(const std::string& workload, const StaffRights::Control& control, UnixMillis now) {
  return {workload,
          "",
          {},
          false,
          control.unticketed_since,
          std::min(now, control.unticketed_since + control.confirm_within_ms)};
}

const agreement::StaffAccess* staff_terms(const agreement::Plan* plan, std::string_view name) {
  const agreement::Workload* const workload = plan ? plan->find_workload(name) : nullptr;
  return workload && workload->staff ? &*workload->staff : nullptr;
}

void put_moment(Bytes& out, UnixMillis at) { put_u64(out, static_cast<std::uint64_t>(at)); }
UnixMillis take_moment(ByteReader& in) {
  const auto at = static_cast<UnixMillis>(in.u64());
  if (!is_entry_time(at)) in.fail();
  return at;
}
bool take_switch(ByteReader& in) {
  const std::uint8_t value = in.u8();
  if (value > 1) in.fail();
  return value == 1;
}

void put_period(Bytes& out, const Period& period) {
  put_sized(out, period.workload);
  put_sized(out, period.party);
  put_texts(out, period.countries);
  out.push_back(period.is_abroad ? 1 : 0);
  for (const UnixMillis at : {period.from, period.until}) put_moment(out, at);
}
Period take_period(ByteReader& in) {
  return {std::string(in.sized()), std::string(in.sized()), take_texts(in),
          take_switch(in),         take_moment(in),         take_moment(in)};
}

std::unexpected<Error> unfit_rights(const RightsEntry& event, std::string what) {
  return fail(Code::refused, "workload.rights", shown(event.workload), std::move(what));
}

}  // namespace

// ---- What is kept

const StaffRights::Control* StaffRights::control(std::string_view workload) const {
  const auto found = controls_.find(workload);
  return found == controls_.end() ? nullptr : &found->second;
}

const StaffRights::Grant* StaffRights::grant(std::uint64_t ticket) const {
  const auto found = grants_.find(ticket);
  return found == grants_.end() ? nullptr : &found->second;
}

std::optional<StaffRights::Closure> StaffRights::closure(std::string_view workload, UnixMillis now) const {
  std::optional<Closure> out;
  const auto consider = [&](const Closure& each) {
    if (each.since <= now && (!out || each.since < out->since)) out = each;
  };
  if (const Control* const own = control(workload)) {
    if (own->awaited_since != 0) consider({Closure::Cause::unchecked, own->awaited_since});
    if (own->unticketed_since != 0)
      consider({Closure::Cause::unticketed, own->unticketed_since + own->confirm_within_ms});
  }
  for (const auto& [ticket, each] : grants_) {
    if (each.has_rights && each.period.workload == workload)
      consider({Closure::Cause::ticket, each.period.until + each.confirm_within_ms, ticket});
  }
  return out;
}

std::vector<Period> StaffRights::periods(UnixMillis now) const {
  std::vector<Period> all = periods_, out;
  for (const auto& each : grants_) all.push_back(period_until(each.second, now));
  for (const auto& [workload, each] : controls_) {
    if (each.unticketed_since != 0) all.push_back(unticketed_period(workload, each, now));
  }
  std::ranges::stable_sort(all, {}, &Period::from);
  for (const Period& each : all) add_period(out, each);
  return out;
}

void StaffRights::adopt(const agreement::Plan* before, const agreement::Plan& next, UnixMillis at) {
  std::erase_if(controls_, [&](const auto& each) {
    const agreement::StaffAccess* const was = staff_terms(before, each.first);
    const agreement::StaffAccess* const terms = staff_terms(&next, each.first);
    if (was && terms && was->has_rights == terms->has_rights) return false;
    if (each.second.unticketed_since != 0) add_period(periods_, unticketed_period(each.first, each.second, at));
    return true;
  });
  for (const agreement::Workload& workload : next.workloads) {
    if (!workload.staff) continue;
    const auto [place, is_new] = controls_.try_emplace(workload.name);
    Control& own = place->second;
    own.confirm_within_ms = std::chrono::milliseconds(workload.staff->confirm_within).count();
    if (is_new && !workload.staff->has_rights) own.since = at;
    const agreement::StaffAccess* const was = staff_terms(before, workload.name);
    // A new trustee's machine has other volumes, and an account that loses its exception still has its rights.
    if (is_new || !was || !std::ranges::includes(workload.staff->except, was->except) ||
        before->parties[before->trustee()].name != next.parties[next.trustee()].name) {
      await_check(next, workload.name, at);
    }
  }
  if (next.mirrored_by) return;
  // Nobody is left who could confirm an end, and the report warns of the app's administrators again.
  for (const auto& each : grants_) add_period(periods_, period_until(each.second, at));
  grants_.clear();
}

void StaffRights::await_check(const agreement::Plan& plan, std::string_view workload, UnixMillis at) {
  const agreement::Workload* const controlled = plan.workload_with_rights();
  if (!controlled || (!workload.empty() && workload != controlled->name)) return;
  controls_[controlled->name].awaited_since = at;
}

void StaffRights::open(const Ledger::Ticket& approved, const agreement::Plan& plan, UnixMillis at) {
  const Control* const own = control(approved.flow);
  const auto party = plan.find_party(approved.party);
  if (!own || !party) return;
  const Period period{approved.flow, approved.party, plan.parties[*party].countries, plan.is_abroad(*party), at,
                      approved.until};
  grants_[approved.number] = {approved.number, period, approved.access == Ledger::Ticket::Access::rights,
                              approved.account, own->confirm_within_ms};
}

void StaffRights::follow(const Tickets& tickets, UnixMillis at) {
  for (auto each = grants_.begin(); each != grants_.end();) {
    Grant& known = each->second;
    if (const Ledger::Ticket* const ticket = tickets.find(known.ticket))
      known.period.until = std::min(known.period.until, ticket->until);
    const bool is_over = !known.has_rights && !known.is_open(at);
    if (is_over) add_period(periods_, known.period);
    each = is_over ? grants_.erase(each) : std::next(each);
  }
}

void StaffRights::take(const RightsEntry& event, UnixMillis at) {
  if (event.ticket) {
    const auto found = grants_.find(*event.ticket);
    if (found == grants_.end() || event.result == RightsEntry::kSignedIn) return;
    if (event.result == RightsEntry::kGranted) {
      found->second.granted_at = at;
    } else {
      add_period(periods_, period_until(found->second, at));
      grants_.erase(found);
    }
    return;
  }
  const auto found = controls_.find(event.workload);
  if (found == controls_.end()) return;
  Control& own = found->second;
  if (event.result == RightsEntry::kUnticketed && own.unticketed_since == 0) own.unticketed_since = at;
  if (event.result != RightsEntry::kConfirmed) return;
  if (own.unticketed_since != 0) add_period(periods_, unticketed_period(event.workload, own, at));
  own = {own.since != 0 ? own.since : at, 0, 0, own.confirm_within_ms};
}

void StaffRights::encode(Bytes& out) const {
  put_varint(out, controls_.size());
  for (const auto& [workload, each] : controls_) {
    put_sized(out, workload);
    for (const UnixMillis at : {each.since, each.awaited_since, each.unticketed_since, each.confirm_within_ms})
      put_moment(out, at);
  }
  put_varint(out, grants_.size());
  for (const auto& [ticket, each] : grants_) {
    put_varint(out, ticket);
    put_period(out, each.period);
    out.push_back(each.has_rights ? 1 : 0);
    put_sized(out, each.account ? each.account->view() : "");
    for (const UnixMillis at : {each.confirm_within_ms, each.granted_at}) put_moment(out, at);
  }
  put_varint(out, periods_.size());
  for (const Period& each : periods_) put_period(out, each);
}

void StaffRights::decode(ByteReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Control& each = controls_[std::string(in.sized())];
    each = {take_moment(in), take_moment(in), take_moment(in), take_moment(in)};
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Grant each{in.varint(),     take_period(in), take_switch(in), Pseudonym::from(in.sized()),
                     take_moment(in), take_moment(in)};
    grants_[each.ticket] = each;
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) periods_.push_back(take_period(in));
  if (empty()) in.fail();  // Equal states have equal snapshots.
}

// ---- What is valid

Result<void> Ledger::State::may_log_rights(const evidence::Entry& entry, const RightsEntry& event) const {
  const UnixMillis at = std::max(entry.at, newest_at);
  const bool is_sign_in = event.result == RightsEntry::kSignedIn, is_grant = event.result == RightsEntry::kGranted;
  const bool is_end = event.result == RightsEntry::kRevoked || event.result == RightsEntry::kConfirmed;
  const agreement::Workload* const workload = plan->find_workload(event.workload);
  if (is_sign_in ? !workload || plan->parties[workload->party].name != entry.party : !plan->is_mirror(entry.party))
    return wrong_party(entry.party, entry.kind());
  if (!event.ticket && (is_end || event.result == RightsEntry::kUnticketed)) {
    if (workload && workload == plan->workload_with_rights()) return {};
    return unfit_rights(event, "the agreement in force does not give this workload 'staff' with 'rights: mirror'");
  }
  if (!is_sign_in && !is_grant && !is_end)
    return unfit_rights(event, "expected granted, revoked, confirmed or signed-in, or unticketed without a ticket");
  const StaffRights::Grant* const grant = event.ticket ? staff.grant(*event.ticket) : nullptr;
  if (!grant || grant->period.workload != event.workload || (!is_sign_in && !grant->has_rights))
    return unfit_rights(event, "the entry names no approved ticket that gives this access to the workload");
  if (grant->is_open(at) == is_end)
    return unfit_rights(event, is_end ? "the ticket has not ended" : "the ticket has ended");
  if (is_sign_in || entry.is_withheld() || !grant->account || event.subject == grant->account) return {};
  return unfit_rights(event, "the ticket is for another account");
}

Result<void> Ledger::State::may_administer(std::string_view workload, std::string_view party, UnixMillis at) const {
  HF_CHECK(in_term(at));
  HF_CHECK(may_receive(party, at));
  const agreement::Workload* const declared = plan->find_workload(workload);
  return declared ? may_receive(plan->parties[declared->party].name, at) : Result<void>();
}

void Ledger::State::end_suspended_staff(UnixMillis at) {
  for (const auto& [number, each] : staff.grants()) {
    if (!may_administer(each.period.workload, each.period.party, at)) tickets.end(number, "", at);
  }
}

const StaffRights& Ledger::staff() const { return state_->staff; }

Result<void> Ledger::may_serve(const agreement::Workload& workload, const agreement::PublishedPort& port,
                               UnixMillis now) const {
  using enum StaffRights::Closure::Cause;
  HF_CHECK(may_send(workload, port.party, now));
  const auto closure = state_->staff.closure(workload.name, time(now));
  if (!closure) return {};
  const std::string what = closure->cause == unchecked ? "nobody is an administrator without a ticket"
                           : closure->cause == ticket
                               ? "the rights of ticket " + std::to_string(closure->ticket) + " have ended"
                               : "the rights that had no ticket have ended";
  return fail(Code::refused, "workload.rights.unconfirmed", workload.name,
              "the mirror has not confirmed that " + what + "; see 'holdfast mirror status'");
}

}  // namespace holdfast::ledger
