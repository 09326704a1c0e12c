#include "trustee/rights/mail_sign_in.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/hash.h"
#include "disclosure/lookup.h"
#include "disclosure/value.h"
#include "ledger/governance/interruptions.h"
#include "ledger/subjects/mail_sign_in.h"
#include "trustee/read/exit.h"
#include "trustee/rights/console_sessions.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/index/lookup_index.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

/// An entry's time is public, so the entry waits this long after the request, however quick the lookup was.
constexpr std::chrono::milliseconds kMailEntryDelay{200};

struct Addressee {
  Pseudonym pseudonym;
  std::string id, address;
};

/// Stands in the place of the party that opened a session. A party's name cannot contain a space.
std::string mail_opener(const agreement::Plan& plan) { return "mail " + std::to_string(plan.version); }

std::string without_blanks(std::string_view typed) {
  std::string out(typed);
  std::erase_if(out, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return out;
}

/// Some apps store the epoch or the year 1 for a time that is not set.
bool is_marked_verified(const agreement::Field& field, const vault::Record& record) {
  const Bytes* const mark = record.find(field.tag);
  if (!mark) return false;
  return field.type == agreement::FieldType::boolean ? disclosure::boolean_of(*mark).value_or(false)
                                                     : disclosure::time_of(*mark).value_or(0) > 0;
}

/// Empty if the subject has none.
Result<std::string> verified_address(const Trustee::Impl& self, const agreement::Plan& plan,
                                     const vault::Subject& subject) {
  if (!plan.mail_sign_in) return "";
  const agreement::MailSignIn& terms = *plan.mail_sign_in;
  const agreement::Collection& collection = plan.collections[terms.collection];
  HF_TRY(const vault::StoredRecord stored, self.vault->records().read(subject, {collection.tag, collection.keep}));
  HF_CHECK(self.clock.may_leave(stored.deposited, collection.keep));
  const Bytes* const value = stored.record.find(collection.fields[terms.address].tag);
  if (!value || !is_marked_verified(collection.fields[terms.verified], stored.record)) return "";
  std::string address(disclosure::text_of(*value).value_or(""));
  address.erase(address.find_last_not_of(" \t\n") + 1);
  return address.erase(0, address.find_first_not_of(" \t\n"));
}

bool is_being_erased(const Trustee::Impl& self, const Pseudonym& who) {
  return self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.erasing(who) || ledger.erased(who); });
}

/// A restricted person is found too, because they need My data to lift the restriction. not_found for nobody.
Result<Addressee> find_addressee(const Trustee::Impl& self, const agreement::Plan& plan,
                                 const agreement::MailSignIn& terms, std::string_view typed) {
  const agreement::Collection& collection = plan.collections[terms.collection];
  const Bytes value = disclosure::key_as_value(without_blanks(typed));
  const vault::Wanted wanted{collection.tag, collection.fields[terms.address].tag, value};
  HF_TRY(std::vector<vault::Found> accounts, self.vault->lookups().find_all(wanted));
  // Anybody can sign up with another's address, so only the accounts that have verified it count.
  std::optional<Addressee> only;
  for (vault::Found& each : accounts) {
    HF_TRY(std::string address, verified_address(self, plan, each.subject));
    if (address.empty()) continue;
    if (only) return vault::unknown_subject();
    only = Addressee{each.subject.pseudonym(), std::move(each.id), std::move(address)};
  }
  if (!only || only->id.empty() || is_withheld(self, only->pseudonym) || is_being_erased(self, only->pseudonym) ||
      address_key(only->address).value_or("") != address_key(typed).value_or(""))
    return vault::unknown_subject();
  return *std::move(only);
}

}  // namespace

Result<std::string> address_key(std::string_view typed) {
  std::string key = disclosure::lookup_key({agreement::FindBy::As::email}, without_blanks(typed));
  if (!key.empty() && std::ranges::count(typed, '@') <= 1) return key;
  return fail(Code::invalid, "sign-in.address", "address", "expected one e-mail address, such as ada@example.org");
}

bool is_mail_uninterrupted(const ledger::Ledger& ledger, std::string_view opened_by, std::uint64_t since,
                           UnixMillis now) {
  const agreement::Plan& plan = *ledger.plan();
  const auto was_stopped = [&](agreement::PartyIndex party) {
    return ledger.interruptions().of_party(plan, party, since);
  };
  return opened_by == mail_opener(plan) && ledger::may_sign_in_by_mail(plan, ledger, now) &&
         std::ranges::none_of(parties_with_codes(plan), was_stopped);
}

bool mailed_code_stands(const Trustee::Impl& self, const SignIn& sign_in, const vault::Subject* subject) {
  const MailedCode mailed = sign_in.mailed.value_or(MailedCode());
  const UnixMillis now = self.clock.now();
  const agreement::PlanPtr plan = self.state->ledger([&](const ledger::Ledger& ledger) {
    return is_mail_uninterrupted(ledger, sign_in.asked_by, mailed.entry, now) ? ledger.plan() : agreement::PlanPtr();
  });
  if (!plan) return false;
  if (!subject) return true;
  const auto address = verified_address(self, *plan, *subject);
  return address ? sha256(*address) == mailed.address : is_being_erased(self, subject->pseudonym());
}

Result<void> ConsoleSessions::may_mail_codes() const {
  HF_CHECK(impl_->active());
  const UnixMillis now = impl_->clock.now();
  return impl_->state->ledger(
      [now](const ledger::Ledger& ledger) { return ledger::may_sign_in_by_mail(*ledger.plan(), ledger, now); });
}

Task<std::optional<CodeRecipient>> ConsoleSessions::release_address(std::string address) {
  const auto loop = co_await boost::asio::this_coro::executor;
  boost::asio::steady_timer delay(loop, kMailEntryDelay);
  HF_CO_TRY(const auto active, impl_->active());
  const agreement::Plan& plan = *active->plan;
  if (!plan.mail_sign_in) co_return std::optional<CodeRecipient>();
  const agreement::MailSignIn& terms = *plan.mail_sign_in;
  const auto look_up = [&] { return find_addressee(*impl_, plan, terms, address); };
  const Result<Addressee> found = co_await await_job(impl_->jobs, look_up);
  co_await delay.async_wait(kNoThrow);

  Prepared prepared;
  if (found) prepared.formed.payload = found->address;
  const evidence::SignInMailed event{found ? found->pseudonym : Pseudonym{}, plan.parties[terms.relay].name};
  prepared.entry = impl_->entry(*active, plan.parties[plan.trustee()].name, event);
  HF_CO_TRY(Disclosure released, co_await Exit::release(*impl_, prepared));
  if (!found && found.error().code == Code::not_found) co_return std::optional<CodeRecipient>();
  if (!found) co_return std::unexpected<Error>(found.error());

  SignIn sign_in{SignIn::How::mail, {}, mail_opener(plan)};
  sign_in.subject = found->pseudonym;
  sign_in.mailed = MailedCode{sha256(found->address), released.receipt};
  CodeRecipient out{
      std::move(released), {Caller::Kind::subject, found->id}, std::move(sign_in), terms.host, terms.port};
  co_return std::optional(std::move(out));
}

bool ConsoleSessions::may_deliver(const CodeRecipient& recipient) const {
  return still_stands(recipient.person, recipient.sign_in) &&
         !is_being_erased(*impl_, recipient.sign_in.subject.value_or(Pseudonym{}));
}

}  // namespace holdfast::trustee
