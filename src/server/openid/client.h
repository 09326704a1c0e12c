#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "server/openid/client_key.h"

namespace holdfast::openid {

struct Settings {
  std::string issuer, client_id;
  std::string client_secret;              ///< empty: a public client
  std::string redirect_uri;               ///< as it is registered with the issuer
  std::string subject;                    ///< the claim that is the subject's id
  std::string scope{};                    ///< empty: what `subject` needs
  bool form_post = false;                 ///< the issuer returns the code in a POST (OAuth 2.0 Form Post Response Mode)
  std::optional<ClientKey> client_key{};  ///< signs secrets, in place of `client_secret`
};

/// One person's way to the issuer and back: random texts that nobody else knows.
struct Attempt {
  std::string state, nonce;
  std::string verifier;  ///< of PKCE (RFC 7636), 43 characters at least
};

/// `code` if it is a standard error code of OAuth 2.0 or OpenID Connect, otherwise empty. Only those are safe to log.
std::string_view standard_error(std::string_view code);

/// A client of one issuer. Thread-safe. A call waits for the issuer until its deadline, and never for another call.
class Client {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  explicit Client(Settings settings) : settings_(std::move(settings)) {}
  /// Where to send the browser. Errors: those of check_subject_claim; unavailable "openid.issuer".
  Result<std::string> authorization_url(const Attempt& attempt, Deadline deadline);
  /// The id of whom `code` is about. Errors: those of check_id_token and subject_in; unavailable "openid.issuer";
  /// "openid.code", which is unavailable if the issuer rejects the client's credentials, else unauthenticated.
  Result<std::string> subject(const std::string& code, const Attempt& attempt, Deadline deadline);

 private:
  struct Issuer;
  /// The issuer's metadata, from the cache if possible.
  Result<std::shared_ptr<const Issuer>> issuer(Deadline deadline);
  /// Fetches the metadata and caches it.
  Result<std::shared_ptr<const Issuer>> discover(Deadline deadline);
  Result<std::string> id_token(const Issuer& issuer, const std::string& code, const Attempt& attempt,
                               Deadline deadline) const;

  const Settings settings_;
  std::mutex mutex_;  ///< guards the members below; never held during a request
  std::shared_ptr<const Issuer> known_;
  Deadline refresh_at_;
};

}  // namespace holdfast::openid
