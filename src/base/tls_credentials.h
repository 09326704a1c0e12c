#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"

namespace holdfast {

/// What a service shows to its server, and whom it trusts. The parts belong together.
struct TlsCredentials {
  std::string certificate, key;  ///< PEM
  std::string authority;         ///< PEM; empty for the system's authorities
  std::string gateway_proof;     ///< a secret; empty unless the certificate is a gateway's
  UnixMillis not_after = 0, overdue_at = 0;
};

/// Returns the credentials in force, from any thread. Another pointer than before calls for new connections.
using CredentialSource = std::function<std::shared_ptr<const TlsCredentials>()>;

}  // namespace holdfast
