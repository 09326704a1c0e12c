#pragma once

#include <boost/asio/thread_pool.hpp>
#include <string>

#include "base/secret.h"
#include "workdir/config/config.h"
#include "server/openid/client.h"
#include "server/access_log.h"

namespace holdfast::server {

/// Where people go who sign in by OpenID Connect, and where they come back to. What is to be remembered of somebody on
/// the way is made from a random cookie of theirs and a key of ours: so whoever sets out costs no memory, and only the
/// browser that did can come back.
class OpenIdDesk {
 public:
  /// Reads the client's secret. `url` is the console's. A `subject` that is unsafe is no error here, so that the rest
  /// of the server starts: it is logged, and every sign-in fails.
  static Result<std::shared_ptr<OpenIdDesk>> create(const OpenIdConfig& config, const std::string& url,
                                                    const AccessLog& log);
  OpenIdDesk(openid::Settings settings, std::string issuer) : client(std::move(settings)), name(std::move(issuer)) {}

  std::string new_cookie() const;
  /// Nothing for a cookie that is older than ten minutes, or is none of ours.
  std::optional<openid::Attempt> attempt_of(std::string_view cookie) const;

  openid::Client client;
  const std::string name;                ///< as people know the issuer
  boost::asio::thread_pool fetches{16};  ///< what waits for the issuer

 private:
  std::string derive(std::string_view what, std::string_view cookie) const;

  const Key256 key_ = Key256::random();
};

}  // namespace holdfast::server
