// The certificates that browsers see, for My data and for workloads' sites. certbot gets them from an ACME server.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "cli/frame/setup.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

inline constexpr const char* kLetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";

/// Turns the renewal on. Errors: invalid "cli.usage" unless `server` is an HTTPS URL.
Result<void> add_acme_settings(Setup& setup, const WorkDir& dir, const std::string& server);
/// A first attempt, whose failure is only a warning, because the timer repeats it.
void add_first_certificates(Setup& setup, const WorkDir& dir);

enum class CertificateNeed : std::uint8_t {
  none,
  more_hosts,  ///< The certificate stays in use unless a new one covers all hosts.
  renewal,     ///< It is absent or in the last third of its lifetime, so one for some hosts is better than none.
};
CertificateNeed certificate_need(const Result<CertificateFacts>& present, const std::vector<std::string>& hosts,
                                 UnixMillis now);

/// holdfast key certificate --public. Gets those that are due, and returns the last error after it has tried all.
Result<int> renew_public_certificates(const WorkDir& dir, bool as_json);

}  // namespace holdfast::cli
