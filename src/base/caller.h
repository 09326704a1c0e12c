#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast {

/// Who calls: what the client certificate says, nothing else.
struct Caller {
  enum class Kind : unsigned char { nobody, party, subject } kind = Kind::nobody;
  std::string name;         ///< the party's name, or the subject's id
  bool is_gateway = false;  ///< of a party: the certificate is that of its workload's gateway
  std::string opened_by{};  ///< of a subject in a console session: the party whose link opened it, if one did
  std::string staff_key{};  ///< of a party in a console session: the verifier key of its member of staff, if any

  /// From the URI in a certificate's SAN: spiffe://<trust_domain>/party/<name>, …/gateway/<party>, …/subject/<id>, or
  /// …/subject/base64url/ and the id in that code. Escapes (%20) are read too: certificates had them before.
  /// unauthenticated "caller.unknown" for anything else.
  static Result<Caller> from_spiffe(std::string_view uri, std::string_view trust_domain);
  /// The inverse, of a party or a subject. A SPIFFE ID's path has letters, digits, '.', '-' and '_' only, and no
  /// segment that is "." or ".." (SPIFFE-ID §2.2), so that the ids of most people's systems stand there as they are and
  /// others in base64url.
  std::string to_spiffe(std::string_view trust_domain) const;
};

}  // namespace holdfast
