#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

struct evp_pkey_st;

namespace holdfast::openid {

/// The key of Sign in with Apple, whose client secret is a JWT that the client signs and that expires. A new secret for
/// each request never needs renewing. Thread-safe.
class ClientKey {
 public:
  /// `pem` is the content of the .p8 file. invalid "openid.client-key".
  static Result<ClientKey> parse(std::string_view pem, std::string key_id, std::string team_id);
  /// A secret that is valid for five minutes. internal "openid.client-key".
  Result<std::string> secret(const std::string& client_id, const std::string& issuer, UnixMillis now) const;

 private:
  std::shared_ptr<evp_pkey_st> key_;
  std::string key_id_, team_id_;
};

}  // namespace holdfast::openid
