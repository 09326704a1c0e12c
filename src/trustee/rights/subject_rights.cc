// Restriction (GDPR 18) and choices about uses (GDPR 7 and 21), asked for by the subject or by a party that serves it.
#include <boost/json.hpp>

#include "agreement/taxonomy.h"
#include "base/json.h"
#include "trustee/impl.h"
#include "trustee/rights/rights.h"

namespace holdfast::trustee {
namespace {

/// Who asks, and the subject opened; records the refusal when it may not.
struct AskedAbout {
  std::string party;
  vault::Subject subject;
};
Result<AskedAbout> ask_about(Trustee::Impl& self, const Caller& caller, const char* operation,
                             const std::string& subject) {
  HF_TRY(std::string party, self.speaks_for(caller, operation, subject));
  HF_TRY(vault::Subject opened, self.open_known(subject));
  return AskedAbout{std::move(party), std::move(opened)};
}

/// {"choice":"objected"}
Result<ledger::Choice> read_choice(std::string_view text) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(text, wrong);
  const boost::json::object* const members = parsed.if_object();
  const boost::json::value* const said =
      !wrong && members && members->size() == 1 && json_members(text) == 1 ? members->if_contains("choice") : nullptr;
  for (const auto choice : {ledger::Choice::objected, ledger::Choice::consented}) {
    if (said && said->is_string() && said->get_string() == to_string(choice)) return choice;
  }
  return fail(Code::invalid, "choice.value", "choice",
              R"(expected {"choice":"objected"} or {"choice":"consented"}; DELETE withdraws either)");
}

/// The uses whose choices a withdrawal of `use` has to end, with `use` last.
Result<std::vector<std::string>> uses_to_withdraw(const Chosen& chosen, const std::string& use) {
  const auto own = chosen.find(use);
  if (own != chosen.end() && own->second == ledger::Choice::objected) return std::vector{use};
  std::vector<std::string> out;
  const Chosen::value_type* nearest_above = nullptr;
  for (const auto& each : chosen) {  // a use sorts before those beneath it
    if (each.first == use) continue;
    if (agreement::covers(each.first, use)) nearest_above = &each;
    if (agreement::covers(use, each.first) && each.second == ledger::Choice::consented) out.push_back(each.first);
  }
  if (nearest_above != nullptr && nearest_above->second == ledger::Choice::consented) {
    return fail(Code::conflict, "choice.inherited", nearest_above->first,
                "nothing was withdrawn: the subject's consent to '" + nearest_above->first +
                    "' covers this use. Withdraw that consent, or object to this use to stop only this one");
  }
  out.push_back(use);
  return out;
}

}  // namespace

Task<std::uint64_t> Rights::choose(Caller caller, std::string subject, std::string use, std::string json) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const ledger::Choice choice, read_choice(json));
    if (choice == ledger::Choice::consented) HF_CHECK(impl_->require_unsuspended(caller, "choose"));
    HF_TRY(const AskedAbout asked, ask_about(*impl_, caller, "choose", subject));
    evidence::Event event = evidence::SubjectObjected{asked.subject.pseudonym(), use};
    if (choice == ledger::Choice::consented) event = evidence::SubjectConsented{asked.subject.pseudonym(), use};
    HF_TRY(const auto appended, impl_->append_now(asked.party, std::move(event)));
    impl_->note_choice(asked.subject, subject);
    return appended.index;
  });
}

Task<std::uint64_t> Rights::withdraw_choice(Caller caller, std::string subject, std::string use) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const AskedAbout asked, ask_about(*impl_, caller, "choose", subject));
    const Chosen chosen = impl_->choices_of(asked.subject);
    if (!chosen.contains(use)) {
      HF_CHECK(impl_->state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_choose(use); }));
    }
    HF_TRY(const auto uses, uses_to_withdraw(chosen, use));
    std::vector<Trustee::Impl::Said> entries;
    for (const std::string& each : uses) {
      entries.push_back({asked.party, evidence::ChoiceWithdrawn{asked.subject.pseudonym(), each}});
    }
    const auto appended = impl_->append_all(entries);
    impl_->note_choice(asked.subject, subject);
    for (const auto& each : appended) {
      if (!each) return std::unexpected<Error>(each.error());
    }
    return appended.back()->index;
  });
}

Task<std::string> Rights::choices(Caller caller, std::string subject) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const AskedAbout asked, ask_about(*impl_, caller, "choices", subject));
    boost::json::object chosen;
    for (const auto& [use, choice] : impl_->choices_of(asked.subject)) chosen[use] = to_string(choice);
    return boost::json::serialize(boost::json::object{{"choices", std::move(chosen)}});
  });
}

Task<std::uint64_t> Rights::restrict(Caller caller, std::string subject) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const AskedAbout asked, ask_about(*impl_, caller, "restrict", subject));
    HF_TRY(const auto appended, impl_->append_now(asked.party, evidence::SubjectRestricted{asked.subject.pseudonym()}));
    impl_->note_subject(asked.subject, Change::Kind::restricted, subject);
    return appended.index;
  });
}

Task<std::uint64_t> Rights::unrestrict(Caller caller, std::string subject) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const AskedAbout asked, ask_about(*impl_, caller, "restrict", subject));
    HF_TRY(const auto appended,
           impl_->append_now(asked.party, evidence::SubjectUnrestricted{asked.subject.pseudonym()}));
    impl_->note_subject(asked.subject, Change::Kind::unrestricted, subject);
    return appended.index;
  });
}

}  // namespace holdfast::trustee
