#pragma once

#include <string>

#include "base/clock.h"
#include "fetch/http_client.h"

namespace holdfast::fetch {

struct ProbeResponse {
  Headers headers;  ///< names in lower case
  UnixMillis certificate_expiry = 0;
  long status = 0;
  UnixMillis certificate_start = 0;
};

/// Sends a GET on a new connection, without a client certificate, and stops after the response's header. It takes five
/// seconds at most. `address` is empty, or a HOST:PORT to connect to instead of the URL's, without a proxy.
/// Errors, which quote nothing of the peer: unauthenticated "http.tls.untrusted"; unavailable "http.failed".
Result<ProbeResponse> probe_https(const std::string& url, const std::string& address, const std::string& ca_file);

}  // namespace holdfast::fetch
