// What the trustee and an invited party exchange.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/note.h"
#include "base/result.h"

namespace holdfast::pki {

inline constexpr std::size_t kInvitationBytesMax = 64u << 10;
inline constexpr std::size_t kInvitationSecretBytes = 32;

/// Whom an invitation is for.
struct Invitee {
  std::string party;
  bool is_gateway = false;
  bool signs = true;  ///< also gets a signing key

  /// The name of its files: the party's, or "gateway-PARTY".
  std::string profile() const { return is_gateway ? "gateway-" + party : party; }
};

/// The file that the trustee sends. Whoever has it can enrol once.
struct Invitation {
  Invitee invitee;
  std::string server;     ///< https URL
  std::string authority;  ///< PEM; the only certificates that the party trusts for that server
  std::string log_key;    ///< the evidence log's public key
  Bytes secret;
  UnixMillis expires = 0;

  std::string encode() const;
  /// Errors: invalid "invitation.malformed".
  static Result<Invitation> parse(std::string_view text);
};

/// Names an invitation without revealing its secret.
std::string invitation_id(ByteView secret);
/// Identifies an authority by the public key of the first certificate in `pem`. Errors: of read_certificate.
Result<std::string> authority_id(std::string_view pem);

/// The body of POST /v1/enrolments.
struct EnrolmentRequest {
  Bytes secret;
  std::string signing_request;  ///< PEM
  std::optional<VerifierKey> signing_key;
  Bytes signature;  ///< by `signing_key`, over signed_bytes()

  /// Binds the signing key to the TLS key, the invitation and the authority that the party trusts. The signing key's
  /// fingerprint therefore vouches for all of them.
  Bytes signed_bytes(std::string_view authority) const;
  std::string encode() const;
  /// Errors: invalid "enrolment.malformed".
  static Result<EnrolmentRequest> parse(std::string_view json);
};

/// 128 bits of SHA-256 in groups of four digits, for people to compare.
std::string fingerprint(const VerifierKey& signing_key);
/// The same for a caller without a signing key. `authority` is an authority_id.
std::string fingerprint(std::string_view authority, ByteView tls_public_key);

}  // namespace holdfast::pki
