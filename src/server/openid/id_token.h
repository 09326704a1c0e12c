#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace holdfast::openid {

/// What an ID token must say (OpenID Connect Core §3.1.3.7).
struct Expected {
  std::string issuer, client_id, nonce;
  UnixMillis now = 0;
};

/// The claims of a token in compact form (RFC 7515) that one of `keys`, a JSON Web Key Set, signed with RS256 or ES256.
/// unauthenticated "openid.token" with the reason; "openid.key" when the set has no key of the name that the token
/// gives, which newer keys may have.
Result<boost::json::object> check_id_token(std::string_view token, const boost::json::object& keys,
                                           const Expected& expected);
/// Did the set have no key of that name?
inline bool is_of_unknown_key(const Error& error) { return error.slug == "openid.key"; }

}  // namespace holdfast::openid
