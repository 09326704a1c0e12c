// The part of nginx's configuration that admits only staff to a staff port, and closes staff paths on other ports.
#pragma once

#include <string>
#include <string_view>

#include "agreement/checks/browser_policy.h"

namespace holdfast::workload {

/// With this prefix, browsers accept the cookie only if it is Secure, and send it to no other host.
inline constexpr std::string_view kStaffCookie = "__Host-holdfast-staff";
/// nginx asks the gateway with a GET of one of these, followed by the secret of a cookie or a link, or by nothing.
inline constexpr std::string_view kCheckCookieTarget = "/cookie/", kRedeemLinkTarget = "/link/";

/// For the `http` block. Both functions return nothing for a port without the terms.
std::string staff_directives(const agreement::BrowserPolicy& policy);
/// For each `server` block, before its other rewrites.
std::string staff_refusals(const agreement::BrowserPolicy& policy);

}  // namespace holdfast::workload
