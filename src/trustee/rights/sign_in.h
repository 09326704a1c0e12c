#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/caller.h"
#include "base/clock.h"
#include "base/note.h"

namespace holdfast::trustee {

/// A client certificate, as orders know it.
struct ShownCertificate {
  Caller holder;
  std::string serial;
  UnixMillis issued = 0;
};

/// Where and when a sign-in code was mailed.
struct MailedCode {
  Hash address;             ///< a digest of its stored spelling
  std::uint64_t entry = 0;  ///< `sign-in.mailed`
};

/// How somebody signed in to the web console, and what must go on being so for them to stay signed in.
struct SignIn {
  enum class How : std::uint8_t {
    key,          ///< signed a challenge with the party's key
    certificate,  ///< asked for a link with a certificate of their own
    link,         ///< a subject, by a link that a party which serves them asked for
    openid,       ///< a subject, by OpenID Connect
    mail,         ///< a subject, by a mailed code; `asked_by` then names the agreement's version
  } how = How::certificate;
  std::optional<VerifierKey> key = std::nullopt;  ///< that signed: as long as it is the party's
  std::string asked_by = {};  ///< a link's party: as long as it serves subjects and is not suspended
  std::optional<ShownCertificate> certificate = std::nullopt;  ///< that it all began with: as long as no order stops it
  std::optional<Pseudonym> subject = std::nullopt;  ///< of a subject: as long as their id has no other pseudonym
  std::uint64_t delegation = 0;  ///< of staff: the entry of the delegation, so that a later one revives no session
  std::optional<MailedCode> mailed = std::nullopt;  ///< as long as that is the subject's verified address
};
std::string_view to_string(SignIn::How how);

/// What the agreement in force says of a party.
struct PartyStanding {
  std::string role;
  bool serves_subjects = false;
  std::optional<VerifierKey> key;
};

}  // namespace holdfast::trustee
