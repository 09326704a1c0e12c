// The part of nginx's configuration that keeps an isolated port's responses from the pages of unlisted sites.
#pragma once

#include <string>
#include <string_view>

#include "agreement/checks/browser_policy.h"

namespace holdfast::workload {

/// For the http block, which must define $port_suffix, $websocket and $app_policy.
std::string isolation_directives(const agreement::BrowserPolicy& policy);

/// For each server block. No response header binds a WebSocket, so its request is refused.
inline constexpr std::string_view kIsolationRefusals =
    R"(if ($is_unlisted_websocket) { return 403 "This site's agreement does not list the origin of your page.\n"; })";

}  // namespace holdfast::workload
