#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "ledger/governance/delegations.h"
#include "trustee/loops/task.h"
#include "trustee/rights/mail_sign_in.h"
#include "trustee/rights/sign_in.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// Decides who may sign in to the web console and stay signed in. The server keeps the sessions themselves.
class ConsoleSessions {
 public:
  ConsoleSessions(Trustee& trustee, Trustee::Impl& impl) : trustee_(trustee), impl_(&impl) {}

  /// May `caller` have a link made that signs `guest` in: itself, or a subject that it serves? Refusals: caller.party,
  /// caller.serves, caller.subject; not_found vault.subject.unknown.
  Task<SignIn> invite(Caller caller, Caller guest);
  /// Puts on record that `who` signs in, and until when: before it can do anything. Answers the entry's index. Refused
  /// "session.stale" when the agreement in force has no more what it went by; not_found vault.subject.unknown.
  Task<std::uint64_t> open_session(Caller who, SignIn sign_in, UnixMillis until);
  /// Ends the links that a subject has made to their own files and archive.
  void sign_out(const SignIn& sign_in);
  /// Ties a subject's sign-in to the data held now, so that it does not open what is deposited after an erasure.
  Task<SignIn> bind_sign_in(Caller who, SignIn sign_in);
  /// Nothing before the first adoption, and of a party that the agreement in force does not have.
  std::optional<PartyStanding> standing(std::string_view party) const;
  /// Does the agreement in force still have what this sign-in went by?
  bool still_stands(const Caller& who, const SignIn& sign_in) const;

  /// The party's delegations that are in force.
  std::vector<ledger::Delegation> staff_of(std::string_view party) const;
  /// The delegation in force under which `who` acts, if it is a member of staff.
  std::optional<ledger::Delegation> delegation_of(const Caller& who) const;
  /// Checks that a member of staff has `power`. Without a power, the request is closed to staff. A refusal,
  /// "staff.route", is logged.
  Result<void> require_power(const Caller& who, std::optional<agreement::Power> power);

  /// Errors: "agreement.none", "sign-in.undeclared", "party.suspended". None depends on a person.
  Result<void> may_mail_codes() const;
  /// Logs a request for a code, and returns the mail that may then leave. Nothing unless exactly one person has
  /// `address` as a verified address. The public part of the entry and its time are the same in both cases.
  Task<std::optional<CodeRecipient>> release_address(std::string address);
  /// False if an order, an erasure or another change came while the mail waited for its turn.
  bool may_deliver(const CodeRecipient& recipient) const;

 private:
  Trustee& trustee_;
  Trustee::Impl* impl_;
};

}  // namespace holdfast::trustee
