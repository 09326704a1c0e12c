// What a caller and a successor exchange, so that the caller needs no invitation after a handover.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/note.h"
#include "workdir/config/config.h"

namespace holdfast::pki {

inline constexpr const char* kAnnouncementPath = "/v1/succession";
inline constexpr const char* kFollowingPath = "/v1/succession/certificates";

/// The text of a note that the new trustee signs.
struct Announcement {
  std::string address, authority, log_key;
  std::vector<std::string> admitted{};  ///< the parties whose certificates need no endorsement

  std::string text() const;
  /// It checks no signature. Errors: invalid "handover.announcement".
  static Result<Announcement> parse(std::string_view text);
};
std::string announcement_file(const server::Config& config);

/// The old trustee can issue a certificate in any party's name, but cannot make this signature by the party's own key.
/// `tls_key` is a SubjectPublicKeyInfo in DER, and the endorsement is in base64.
std::string endorse_tls_key(const SigningKey& key, ByteView tls_key);
bool is_endorsement(const std::string& endorsement, const VerifierKey& key, ByteView tls_key);

}  // namespace holdfast::pki
