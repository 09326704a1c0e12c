// Sign-in by a mailed code: whose address may go to the relay, and how long such a sign-in stays valid.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "trustee/read/disclosure.h"
#include "trustee/rights/sign_in.h"
#include "trustee/trustee.h"

namespace holdfast::ledger {
class Ledger;
}
namespace holdfast::vault {
class Subject;
}

namespace holdfast::trustee {

struct CodeRecipient {
  Disclosure address;  ///< Its payload is the stored spelling.
  Caller person;
  SignIn sign_in;
  std::string relay_host;
  std::uint16_t relay_port = 0;
};

/// A key that all spellings of one address share. invalid "sign-in.address".
Result<std::string> address_key(std::string_view typed);

/// True if `opened_by` stands for a mailed code of the version in force, and no order has stopped the relay or a writer
/// of the address from entry `since` on.
bool is_mail_uninterrupted(const ledger::Ledger& ledger, std::string_view opened_by, std::uint64_t since,
                           UnixMillis now);

/// `subject` is null after an erasure.
bool mailed_code_stands(const Trustee::Impl& self, const SignIn& sign_in, const vault::Subject* subject);

}  // namespace holdfast::trustee
