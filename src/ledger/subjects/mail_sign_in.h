// The rules for sign-in by a mailed code.
#pragma once

#include <variant>

#include "agreement/sections/mail_sign_in.h"
#include "base/result.h"
#include "evidence/formats/entry.h"

namespace holdfast::ledger {

/// A request for an unknown address is logged too, with a pseudonym of zeros, so that the public log does not show
/// which addresses are known. No mail leaves for it. False if the private part is withheld.
inline bool is_mailed_to_nobody(const evidence::Entry& entry) {
  const auto* const mailed = std::get_if<evidence::SignInMailed>(&entry.event);
  return mailed != nullptr && !entry.is_withheld() && mailed->subject == Pseudonym{};
}

/// A suspended party can still write an address, so the suspension of any party that could obtain a code stops all
/// codes. `ledger` is a Ledger or its State. Errors: refused "sign-in.undeclared", "party.suspended".
Result<void> may_sign_in_by_mail(const agreement::Plan& plan, const auto& ledger, UnixMillis at) {
  if (!plan.mail_sign_in) {
    return fail(Code::refused, "sign-in.undeclared", "",
                "the agreement in force has no 'mail-sign-in'; ask the app or the trustee for a link");
  }
  for (const agreement::PartyIndex party : agreement::parties_with_codes(plan))
    HF_CHECK(ledger.may_receive(plan.parties[party].name, at));
  return {};
}

}  // namespace holdfast::ledger
