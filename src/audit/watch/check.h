#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "agreement/checks/browser_policy.h"
#include "base/clock.h"
#include "fetch/http_client.h"

namespace holdfast::https_check {

struct Port {
  std::string workload, name;
  agreement::BrowserPolicy policy;
  bool is_open = true;  ///< by the agreement and the orders
  bool operator==(const Port&) const = default;
};

struct Access {
  std::string ca_file;  ///< empty: the system's authorities
  /// ADDRESS:PORT by host, by a port's name, or under "" for all others. The default is the host's port 443.
  std::map<std::string, std::string> addresses;
};

enum class Outcome : std::uint8_t { enforced, report_only, closed, unknown, bad_certificate, bad_headers };

struct HostResult {
  std::string id;  ///< "WORKLOAD/PORT/HOST"
  Outcome outcome = Outcome::unknown;
  std::string text{};                 ///< a sentence that names the host and the port
  UnixMillis certificate_expiry = 0;  ///< 0 if it is not known
  bool is_app_down = false;           ///< The headers came with a proxy's error page.
  UnixMillis renewal_due = 0;         ///< when the expiry is first announced
};

/// How a response falls short of `policy`; empty if it does not. A shorter list of origins is accepted.
std::vector<std::string> header_faults(const agreement::BrowserPolicy& policy, const fetch::Headers& headers);

/// Asks all hosts at once, and blocks for ten seconds at most. A closed port is not contacted, because its gateway
/// would log a blocked attempt.
std::vector<HostResult> check_ports(const std::vector<Port>& ports, const Access& access);

}  // namespace holdfast::https_check
