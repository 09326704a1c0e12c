// The part of nginx's configuration that enforces a BrowserPolicy on the app's responses.
#pragma once

#include <string>
#include <string_view>

#include "agreement/checks/browser_policy.h"

namespace holdfast::workload {

/// For the http block, which must define $port_suffix and $websocket. No inner block may have an add_header,
/// proxy_hide_header or sub_filter, because it would not inherit these. They define $is_refused_redirect.
/// Browsers report what they block to `report_path`, unless it is empty.
std::string border_directives(const agreement::BrowserPolicy& policy, std::string_view report_path = {});

/// For each server block.
std::string border_refusals(const agreement::BrowserPolicy& policy);

}  // namespace holdfast::workload
