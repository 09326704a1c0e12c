// Certificates that a person must renew. They are not in the log, so the server or a probe supplies their dates.
#pragma once

#include <array>

#include "ledger/findings/findings.h"

namespace holdfast::findings {

struct Expiry {
  enum class What : std::uint8_t { authority, server, console, https, gateway, client };
  static constexpr std::array<std::string_view, 6> kWords{"authority", "server",  "console",
                                                          "https",     "gateway", "client"};

  What what = What::server;
  std::string name;  ///< the workload of `https`; the party of `gateway` and `client`
  UnixMillis announced_from = 0, until = 0;
};

/// How long before its end a certificate is announced. Automatic renewal begins when a third of the lifetime is left,
/// so one that works is never announced. `is_manual`: Holdfast issues this kind, and cannot renew it.
UnixMillis notice_period(UnixMillis lifetime, bool is_manual = false);
/// The same for a certificate authority, whose successor must reach every caller.
UnixMillis authority_notice_period(UnixMillis lifetime);

/// A finding about a date has this value. The watcher reports the finding again whenever it changes.
inline constexpr const char* kReminderValue = "within_days";
/// The time that is left, rounded up to 0, 1, 3, 7, 14, 30, 60 or 90 days.
std::string reminder_step(UnixMillis left);

/// Adds those that are announced at `now`, each once. It skips names that the agreement lacks.
void add_expiries(std::vector<Finding>& findings, const agreement::Plan& plan, std::span<const Expiry> expiries,
                  UnixMillis now);
/// Those in a response to GET /v1/status, without any of the server's wording.
std::vector<Expiry> expiries_in_status(std::string_view json);

bool is_certificate_expiry(const Finding& finding);
/// True also for the end of the agreement or of a flow.
bool is_renewal(const Finding& finding);

}  // namespace holdfast::findings
