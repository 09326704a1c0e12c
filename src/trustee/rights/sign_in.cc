// Who may sign in to the web console, and stay signed in.
#include "trustee/rights/sign_in.h"

#include <algorithm>

#include "trustee/impl.h"
#include "trustee/rights/console_sessions.h"
#include "trustee/rights/mail_sign_in.h"

namespace holdfast::trustee {

std::string_view to_string(SignIn::How how) {
  switch (how) {
    case SignIn::How::key:
      return "key";
    case SignIn::How::certificate:
      return "certificate";
    case SignIn::How::link:
      return "link";
    case SignIn::How::openid:
      return "openid";
    case SignIn::How::mail:
      return "mail";
  }
  return "";
}

std::optional<PartyStanding> ConsoleSessions::standing(std::string_view party) const {
  const auto active = impl_->state->active();
  const auto index = active ? active->plan->find_party(party) : std::nullopt;
  if (!index) return std::nullopt;
  const agreement::Party& known = active->plan->parties[*index];
  return PartyStanding{std::string(to_string(known.role)),
                       std::ranges::find(active->plan->served_by, *index) != active->plan->served_by.end(), known.key};
}

std::vector<ledger::Delegation> ConsoleSessions::staff_of(std::string_view party) const {
  const UnixMillis now = impl_->clock.now();
  std::vector<ledger::Delegation> out;
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const ledger::Delegation& each : ledger.delegations().all()) {
      if (each.party() == party && each.stands(ledger.time(now))) out.push_back(each);
    }
  });
  return out;
}

std::optional<ledger::Delegation> ConsoleSessions::delegation_of(const Caller& who) const {
  const UnixMillis now = impl_->clock.now();
  return impl_->state->ledger([&](const ledger::Ledger& ledger) {
    const ledger::Delegation* const found = ledger.delegations().find(who.staff_key, ledger.time(now));
    return found ? std::optional(*found) : std::nullopt;
  });
}

Result<void> ConsoleSessions::require_power(const Caller& who, std::optional<agreement::Power> power) {
  const auto delegation = delegation_of(who);
  if (power && delegation && delegation->has(*power)) return {};
  auto refusal = fail(Code::refused, "staff.route", who.name,
                      "your delegation does not cover this request; ask the holder of the party's key");
  impl_->refuse(who, "staff", {}, refusal.error());
  return refusal;
}

bool ConsoleSessions::still_stands(const Caller& who, const SignIn& sign_in) const {
  if (!who.staff_key.empty()) {
    const auto delegation = delegation_of(who);
    return delegation && delegation->given.entry == sign_in.delegation;
  }
  if (const auto& shown = sign_in.certificate;
      shown && !trustee_.may_connect(shown->holder, shown->serial, shown->issued)) {
    return false;
  }
  if (who.kind == Caller::Kind::party) {
    const auto now = standing(who.name);
    return now && (!sign_in.key || sign_in.key == now->key);
  }
  if (sign_in.subject) {
    // The session outlives an erasure, so that the page can show its receipt, but not the reuse of the id.
    const auto held = impl_->vault->open(who.name);
    if (held ? held->pseudonym() != *sign_in.subject : !vault::is_unknown(held.error())) return false;
    if (held && is_doubted(*impl_, held->pseudonym())) return false;
    if (sign_in.mailed) return mailed_code_stands(*impl_, sign_in, held ? &*held : nullptr);
  }
  if (sign_in.asked_by.empty()) return true;
  const auto now = standing(sign_in.asked_by);
  return now && now->serves_subjects && trustee_.may_reach(sign_in.asked_by, "");
}

Task<SignIn> ConsoleSessions::invite(Caller caller, Caller guest) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<SignIn> {
    HF_TRY(const auto active, impl_->active());
    if (guest.kind == Caller::Kind::party) {
      HF_TRY(const auto index, impl_->party(*active, caller));
      HF_ASSERT(active->plan->parties[index].name == guest.name);  // nobody lets another party in
      return SignIn{};
    }
    HF_TRY(std::string party, impl_->speaks_for(caller, "sign-in", guest.name));
    HF_TRY(const vault::Subject subject, impl_->open_known(guest.name));
    SignIn out = caller.kind == Caller::Kind::subject ? SignIn{} : SignIn{SignIn::How::link, {}, std::move(party)};
    out.subject = subject.pseudonym();
    return out;
  });
}

void ConsoleSessions::sign_out(const SignIn& sign_in) {
  if (sign_in.subject) impl_->role.leader().own_links.end(*sign_in.subject);
}

Task<SignIn> ConsoleSessions::bind_sign_in(Caller who, SignIn sign_in) {
  if (who.kind != Caller::Kind::subject || sign_in.subject) co_return sign_in;
  co_return co_await await_job(impl_->jobs, [&]() -> Result<SignIn> {
    HF_TRY(const vault::Subject subject, impl_->open_known(who.name));
    HF_CHECK(require_not_doubted(*impl_, subject.pseudonym()));
    sign_in.subject = subject.pseudonym();
    return sign_in;
  });
}

Task<std::uint64_t> ConsoleSessions::open_session(Caller who, SignIn sign_in, UnixMillis until) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->active());
    if (!still_stands(who, sign_in)) {
      return fail(Code::refused, "session.stale", who.kind == Caller::Kind::party ? who.name : "",
                  "a newer agreement or an order has stopped this party, its key or certificate, or the party that "
                  "granted you access; sign in again");
    }
    evidence::SessionOpened opened{std::string(to_string(sign_in.how)), std::nullopt, until};
    std::string party = who.name;
    if (!who.staff_key.empty()) {
      opened.key = who.staff_key;
      opened.staff = delegation_of(who).value_or(ledger::Delegation()).name;
    }
    if (who.kind == Caller::Kind::subject) {
      HF_TRY(const vault::Subject subject, impl_->vault->open(who.name));
      opened.subject = subject.pseudonym();
      party = sign_in.how == SignIn::How::link ? sign_in.asked_by : std::string(kSubjectItself);
    }
    HF_TRY(const auto appended, impl_->append_now(std::move(party), std::move(opened)));
    return appended.index;
  });
}

}  // namespace holdfast::trustee
