#include "workdir/pki/invitation.h"

#include <fmt/format.h>

#include "agreement/syntax/spelling.h"
#include "base/hash.h"
#include "base/json_strict.h"
#include "base/plain.h"
#include "workdir/pki/armour.h"
#include "workdir/pki/certificates.h"

namespace holdfast::pki {
namespace {

constexpr std::string_view kInvitationLabel = "HOLDFAST INVITATION";
constexpr std::size_t kChecksumBytes = 4;
constexpr UnixMillis kYear10000 = 253'402'300'800'000;

/// Tells a damaged copy from an invitation that the server does not know.
Bytes checksum_of(ByteView content) { return Bytes(sha256(content).view().substr(0, kChecksumBytes)); }

std::string grouped(const Hash& hash) {
  const std::string digits = to_hex(hash.view().substr(0, 16));
  std::string out;
  for (std::size_t at = 0; at < digits.size(); at += 4) out.append(at == 0 ? "" : " ").append(digits, at, 4);
  return out;
}

bool is_usable(const Invitation& invitation) {
  return agreement::is_name(invitation.invitee.party) && invitation.server.starts_with("https://") &&
         is_plain_line(invitation.server) && invitation.secret.size() == kInvitationSecretBytes &&
         invitation.expires > 0 && invitation.expires < kYear10000 && read_certificate(invitation.authority) &&
         VerifierKey::parse(invitation.log_key);
}

}  // namespace

std::string Invitation::encode() const {
  const std::string json = boost::json::serialize(boost::json::object{{"version", 1},
                                                                      {"party", invitee.party},
                                                                      {"gateway", invitee.is_gateway},
                                                                      {"signs", invitee.signs},
                                                                      {"server", server},
                                                                      {"authority", authority},
                                                                      {"log-key", log_key},
                                                                      {"secret", to_base64url(secret)},
                                                                      {"expires", expires}});
  return fmt::format(
      "Holdfast invitation for {} to {}\nIt works once, until {}. Keep it secret, and run: holdfast enrol FILE\n{}",
      invitee.profile(), server, to_rfc3339(expires), to_armour(kInvitationLabel, checksum_of(json) + json));
}

Result<Invitation> Invitation::parse(std::string_view text) {
  const Bytes content = from_armour(kInvitationLabel, text).value_or("");
  const ByteView json = ByteView(content).substr(std::min(kChecksumBytes, content.size()));
  if (!content.starts_with(checksum_of(json))) {
    return fail(Code::invalid, "invitation.malformed", "",
                "expected exactly one complete invitation; copy all of it, with its BEGIN and END lines");
  }
  StrictMembers members(json);
  Invitation out;
  const bool is_known = members.signed_number("version") == 1;
  out.invitee = {members.text("party"), members.flag("gateway"), members.flag("signs")};
  out.server = members.text("server");
  out.authority = members.text("authority");
  out.log_key = members.text("log-key");
  out.secret = from_base64url(members.text("secret")).value_or("");
  out.expires = members.signed_number("expires");
  if (is_known && members.done() && is_usable(out)) return out;
  return fail(Code::invalid, "invitation.malformed", "",
              "this version of Holdfast cannot read the invitation; install the version that the trustee runs");
}

std::string invitation_id(ByteView secret) { return to_hex(sha256(secret).view()); }

Result<std::string> authority_id(std::string_view pem) {
  HF_TRY(const CertificateFacts facts, read_certificate(pem));
  return to_hex(sha256(facts.public_key).view());
}

Bytes EnrolmentRequest::signed_bytes(std::string_view authority) const {
  // No signed note contains a zero byte, so this signature cannot pass for one under an agreement or an order.
  Bytes out = "holdfast enrolment 1";
  out.push_back('\0');
  return out.append(authority).append(invitation_id(secret)).append(signing_request);
}

std::string EnrolmentRequest::encode() const {
  boost::json::object out{{"secret", to_base64url(secret)}, {"signing-request", signing_request}};
  if (signing_key) {
    out["signing-key"] = signing_key->text();
    out["signature"] = to_base64url(signature);
  }
  return boost::json::serialize(out);
}

Result<EnrolmentRequest> EnrolmentRequest::parse(std::string_view json) {
  StrictMembers members(json);
  EnrolmentRequest out;
  out.secret = from_base64url(members.text("secret")).value_or("");
  out.signing_request = members.text("signing-request");
  const bool has_key = members.has("signing-key");
  if (has_key) {
    if (auto key = VerifierKey::parse(members.text("signing-key"))) out.signing_key = *std::move(key);
    out.signature = from_base64url(members.text("signature")).value_or("");
  }
  if (members.done() && has_key == out.signing_key.has_value()) return out;
  return fail(Code::invalid, "enrolment.malformed", "",
              "expected a JSON object with 'secret' and 'signing-request', and for a signing party also 'signing-key' "
              "and 'signature'");
}

std::string fingerprint(const VerifierKey& signing_key) { return grouped(sha256(signing_key.text() + "\n")); }

std::string fingerprint(std::string_view authority, ByteView tls_public_key) {
  return grouped(sha256({"holdfast tls key ", authority, tls_public_key}));
}

}  // namespace holdfast::pki
