#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::fetch {

struct Proxy {
  std::string url;            ///< may hold credentials, so it must not reach a message
  std::string_view variable;  ///< the environment variable that names it

  /// For an error message: the proxy without its credentials, its variable, and how to bypass it.
  std::string advice() const;
};

/// The proxy that the environment names for `url`, by curl's rules: https_proxy or HTTPS_PROXY for https, http_proxy
/// for http, else all_proxy or ALL_PROXY; none if no_proxy or NO_PROXY lists the host. Unlike in curl, a loopback host
/// never has a proxy.
std::optional<Proxy> proxy_for(const std::string& url);

}  // namespace holdfast::fetch
