#include "server/openid/subject.h"

#include <algorithm>
#include <iterator>

#include "base/ascii.h"

namespace holdfast::openid {
namespace {

// The names in both lists are in the form that bare_name returns.
constexpr std::string_view kContactClaims[] = {"email", "emailaddress", "mail", "phonenumber", "phone", "mobile"};
constexpr std::string_view kUnsafeClaims[] = {
    // The profile (Core §5.1).
    "name", "givenname", "familyname", "middlename", "nickname", "preferredusername", "profile", "picture", "website",
    "gender", "birthdate", "zoneinfo", "locale", "address", "updatedat", "emailverified", "phonenumberverified",
    // Other names that users choose, or that pass from one user to the next.
    "username", "login", "loginname", "displayname", "screenname", "handle", "firstname", "lastname", "surname",
    "fullname", "upn", "uniquename",
    // These describe the token, the session or the organisation (Core §2).
    "iss", "aud", "azp", "nonce", "acr", "amr", "jti", "sid", "tid", "hd"};

/// Without namespace ("cognito:username"), language tag (Core §5.2), case and separators.
std::string bare_name(std::string_view claim) {
  claim.remove_prefix(claim.find_last_of("/:") + 1);
  std::string out;
  for (const char c : claim.substr(0, claim.find('#'))) {
    if (c != '_' && c != '-') out += ascii_lower(c);
  }
  return out;
}

/// Apple sends its booleans as strings at times.
bool is_true(const boost::json::value& value) { return value == true || value == "true"; }

}  // namespace

ClaimKind kind_of_claim(std::string_view claim) {
  if (claim == "sub" || claim == "oid") return ClaimKind::assigned;
  const std::string name = bare_name(claim);
  const auto is_in = [&](const auto& list) {
    return std::find(std::begin(list), std::end(list), name) != std::end(list);
  };
  if (is_in(kContactClaims)) return ClaimKind::contact;
  return is_in(kUnsafeClaims) ? ClaimKind::unsafe : ClaimKind::custom;
}

Result<void> check_subject_claim(const std::string& claim) {
  if (kind_of_claim(claim) != ClaimKind::unsafe) return {};
  return fail(Code::unavailable, "openid.subject", claim,
              "sign-in by OpenID Connect is off: users can set or share this claim, so one could sign in as another "
              "(OpenID Connect Core 5.7). In holdfast.yaml set 'subject' to sub, or to a custom claim that only the "
              "issuer's administrator can set, and restart the server");
}

std::string_view scope_for(std::string_view claim) {
  if (claim == "email") return "openid email";
  if (claim == "phone_number") return "openid phone";
  return claim == "oid" ? "openid profile" : "openid";
}

Result<std::string> subject_in(const boost::json::object& claims, const std::string& claim) {
  HF_CHECK(check_subject_claim(claim));
  const boost::json::value* const id = claims.if_contains(claim);
  if (!id || !id->is_string() || id->get_string().empty()) {
    return fail(Code::unauthenticated, "openid.claim", claim,
                "the issuer's ID token does not have this claim as a string; configure the issuer to include it, "
                "request it with 'scope', or name another under 'subject'");
  }
  const boost::json::value* verified = claims.if_contains(claim + "_verified");
  // Entra sends no email_verified. Its optional claim xms_edov says that the domain's owner vouches for the address.
  if (!verified && claim == "email") verified = claims.if_contains("xms_edov");
  if (verified ? is_true(*verified) : kind_of_claim(claim) != ClaimKind::contact) return std::string(id->get_string());
  return fail(Code::unauthenticated, "openid.claim", claim,
              verified ? "the issuer has not verified this user's value of the claim; the user must verify it there"
                       : "the ID token does not say that this claim is verified; have the issuer send '" + claim +
                             "_verified', or set 'subject' to sub (with Entra: oid)");
}

}  // namespace holdfast::openid
