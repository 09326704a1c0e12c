#include "workload/https/isolation_config.h"

#include <fmt/format.h>

#include "workload/https/regex_literal.h"

namespace holdfast::workload {
namespace {

/// nginx cannot remove an attribute. Browsers read an empty Domain as none (RFC 6265, 5.2.3), but some libraries then
/// drop the cookie, so they get the host's name.
constexpr std::string_view kHostOnlyCookies =
    R"conf(map "$http_sec_fetch_site $http_user_agent" $own_domain { "~^ (?!Mozilla)" $host; }
proxy_cookie_domain ~^.*$ $own_domain;
)conf";

/// The port only withholds the app's permission, and never grants one. A wildcard stays a wildcard, because an origin
/// in its place would admit credentials.
constexpr std::string_view kListedOriginsOnly =
    R"conf(map "$is_listed_origin $http_origin $upstream_http_access_control_allow_origin" $checked_cors {
  "~^1 (\S+) (?:\1|\*)\z" $upstream_http_access_control_allow_origin;
}
map $upstream_http_access_control_allow_origin $cors_vary { "~." Origin; }
proxy_hide_header Access-Control-Allow-Origin;
add_header Access-Control-Allow-Origin $checked_cors always;
add_header Vary $cors_vary always;
map $websocket:$is_listed_origin:$http_origin $is_unlisted_websocket { "~^websocket::." 1; }
)conf";

/// Browsers ignore X-Frame-Options beside the port's frame-ancestors, so the app's stricter wish becomes a policy.
constexpr std::string_view kAppFrameOptions =
    R"conf(map "$upstream_http_x_frame_options\n$app_policy" $app_ancestors {
  "~*\n.*frame-ancestors" "";
  "~*^deny" "frame-ancestors 'none'";
  "~*^sameorigin" "frame-ancestors 'self'";
}
add_header Content-Security-Policy $app_ancestors always;
)conf";

/// Neither header takes a list of origins, so a request from a listed site's page gets the app's own values. A file
/// that is fetched without credentials stays embeddable, for example in mail. HTML forbids an opener policy on a
/// sandboxed document, which needs none unless it runs scripts. The Referer of an imported style sheet names the
/// importing sheet, which any page may have loaded, so it does not count.
constexpr std::string_view kEmbeddingAndWindows =
    R"conf(map $http_sec_fetch_site:$http_sec_fetch_dest $is_from_listed { "~-site:(?!style)" $is_listed_referer; }
map $is_from_listed $embedding_vary { 1 "Sec-Fetch-Site, Sec-Fetch-Dest, Referer"; default Sec-Fetch-Site; }
map $is_from_listed:$http_cookie$http_authorization $resource_policy {
  "~^:." same-origin;
  default $upstream_http_cross_origin_resource_policy;
}
map "$is_from_listed:$upstream_http_cross_origin_opener_policy\n$app_policy" $opener_policy {
  "~^1" $upstream_http_cross_origin_opener_policy;
  "~^:(?<strict_opener>same-origin|noopener-allow-popups)[;\s]" $strict_opener;
  "~*\n(?!.*allow-scripts)(?:.*[;,])? *sandbox(?![^ ;,])" "";
  default same-origin-allow-popups;
}
proxy_hide_header Cross-Origin-Resource-Policy;
proxy_hide_header Cross-Origin-Opener-Policy;
add_header Cross-Origin-Resource-Policy $resource_policy always;
add_header Cross-Origin-Opener-Policy $opener_policy always;
add_header Vary $embedding_vary always;
)conf";

/// Defines $is_listed_HEADER as 1 if that request header names one of the port's hosts or origins.
std::string listed_site_map(const agreement::BrowserPolicy& policy, std::string_view header) {
  std::string out = fmt::format("map \"$port_suffix $http_{0}\" $is_listed_{0} {{\n", header);
  const auto accept = [&out](const std::string& site) {
    out += fmt::format(R"x(  "~^([:\d]*) {}(?:/|\z)" 1;)x", site) + "\n";
  };
  for (const std::string& host : policy.hosts) accept("https://" + regex_literal(host) + R"((?:\1|:443)?)");
  for (const std::string& origin : policy.origins) accept(regex_literal(origin));
  return out + "}\n";
}

}  // namespace

std::string isolation_directives(const agreement::BrowserPolicy& policy) {
  std::string out = listed_site_map(policy, "origin") + listed_site_map(policy, "referer");
  return out.append(kHostOnlyCookies).append(kListedOriginsOnly).append(kAppFrameOptions).append(kEmbeddingAndWindows);
}

}  // namespace holdfast::workload
