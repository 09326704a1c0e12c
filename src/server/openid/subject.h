#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::openid {

/// How far a claim identifies a person. OpenID Connect Core §5.7 guarantees that for `sub` alone.
enum class ClaimKind : std::uint8_t {
  assigned,  ///< the issuer assigns it and never reuses it: `sub`, and Entra's `oid`
  contact,   ///< users enter it, so it counts only when the issuer has verified it
  unsafe,    ///< users can set it or several users share it, and no claim reports a verification
  custom,    ///< only the issuer's administrator knows who can set it
};
ClaimKind kind_of_claim(std::string_view claim);

/// unavailable "openid.subject" if the claim is unsafe.
Result<void> check_subject_claim(const std::string& claim);

/// The scopes that make an issuer send the claim (Core §5.4).
std::string_view scope_for(std::string_view claim);

/// The subject's id in the claims of a verified ID token. Errors: as check_subject_claim; unauthenticated
/// "openid.claim".
Result<std::string> subject_in(const boost::json::object& claims, const std::string& claim);

}  // namespace holdfast::openid
