// A header that needs checking is hidden, and its checked value is added again. nginx 1.22 gives a variable the first
// of several headers, and later versions join them. Either way, only what was checked is sent.
#include "workload/https/border_config.h"

#include <fmt/format.h>

namespace holdfast::workload {
namespace {

constexpr std::string_view kRefusedRedirect = "/.holdfast/refused-redirect";
/// A word of the configuration must fit into 4 KiB.
constexpr std::size_t kWordBytesMax = 2000;

/// Browsers enforce every policy, so the app's own can only restrict. Its reports are exempt, and are removed. A 304
/// would replace it in a browser's cache with ours alone, so a document that has one is not stored.
constexpr std::string_view kAppPolicy = R"conf(map $upstream_http_content_security_policy $policy_without_uri {
  "~*^(?<before_uri>.*?)(?<![^;,\s])report-uri[^;,]*(?<after_uri>.*)$" $before_uri$after_uri;
  default $upstream_http_content_security_policy;
}
map $policy_without_uri $policy_without_reports {
  "~*^(?<before_to>.*?)(?<![^;,\s])report-to[^;,]*(?<after_to>.*)$" $before_to$after_to;
  default $policy_without_uri;
}
map $policy_without_reports $app_policy {
  "~*^(?!.*(?<![\w./-])report-(?:uri|to))[\x09\x20-\x7e]+$" $policy_without_reports;
}
map "$upstream_http_content_type\n$app_policy" $policy_caching { "~*^(?:.*(?:html|xml).*)?\n." no-store; }
add_header Content-Security-Policy $app_policy always;
add_header Cache-Control $policy_caching always;
)conf";

/// APIs page with Link, and browsers fetch nothing from elsewhere for these forms. A signed exchange would redirect to
/// a URL in its body.
constexpr std::string_view kLinksAndTypes =
    R"conf(map "$host$port_suffix $upstream_http_link" $paging_links {
  "~^(\S+) (?:<(?:https://\1)?/(?!/)[\w/?&=%.~:+@\[\]-]*>; ?rel=(\x22?)(?:next|prev|first|last)\2(?:, ?|$))+$"
    $upstream_http_link;
}
proxy_hide_header Link;
add_header Link $paging_links always;
map $upstream_http_content_type $checked_type {
  "~*signed-exchange" application/octet-stream;
  default $upstream_http_content_type;
}
proxy_hide_header Content-Type;
add_header Content-Type $checked_type always;
)conf";

/// nginx passes on what follows a 1xx or 205 as a body, and all of a response that it cannot parse (status 009). Over
/// HTTP/1.1, a browser would read those bytes as a response with the app's own headers. nginx cannot refuse them, so
/// whatever could begin a status line or a tag is replaced with an error response. An empty pattern turns this off.
constexpr std::string_view kUnframedBodies =
    R"conf(map $status$websocket $status_start {{ 101websocket ""; "~^(?:[01]|205)" http; }}
map $status_start $tag_start {{ http "<"; }}
map "" $bad_gateway {{ default "HTTP/1.1 502 Bad Gateway\r\nConnection: close\r\nContent-Length: 0\r\n{}\r\n"; }}
sub_filter_types *;
sub_filter_once off;
sub_filter $status_start $bad_gateway;
sub_filter $tag_start $bad_gateway;
)conf";

/// Defines the variable `name` with a text of any length that has no dollar sign or backslash.
std::string define_text(const std::string& name, std::string_view text) {
  const bool continues = text.size() > kWordBytesMax;
  std::string word;
  for (const char each : text.substr(0, kWordBytesMax)) word += each == '"' ? "\\\"" : std::string(1, each);
  if (!continues) return fmt::format("map \"\" ${} {{ default \"{}\"; }}\n", name, word);
  return fmt::format("map \"\" ${0} {{ default \"{1}${0}_\"; }}\n", name, word) +
         define_text(name + "_", text.substr(kWordBytesMax));
}

/// Lists the forms whose origin is certain under the URL Standard, which drops tabs and reads a backslash as a slash.
/// The key starts with the port that the client used, which the patterns know as \1.
std::string redirect_directives(const agreement::BrowserPolicy& policy) {
  std::string out = "map \"$port_suffix $upstream_http_location\" $checked_location {\n";
  const auto accept = [&out](const std::string& start, const std::string& result = "$upstream_http_location") {
    out += fmt::format(R"(  "~*^([:\d]*) {}(?<location_rest>(?:[/?#][^\x00-\x1f]*)?)\z" "{}";)", start, result) + "\n";
  };
  for (const std::string& host : policy.hosts) {
    accept(fmt::format(R"((?:https:)?//{}(?:\1|:443)?)", regex_literal(host)));
    // An app that ignores X-Forwarded-Proto names its own scheme, and often its own port.
    accept(fmt::format(R"(http://{}(?::\d+)?)", regex_literal(host)), "https://" + host + "$port_suffix$location_rest");
  }
  if (!policy.is_report_only) {
    accept(R"((?!/[/\x5c]))");
    accept(R"([\w.~%@+-][^\x00-\x1f/\x5c:?#]*)");
    for (const std::string& origin : policy.origins) {
      const std::string authority = origin.substr(origin.find("//"));
      accept("(?:https:)?" + regex_literal(authority) + (authority.find(':') == std::string::npos ? "(?::443)?" : ""));
    }
  }
  return out +
         fmt::format("  default {};\n}}\nproxy_hide_header Location;\nadd_header Location $checked_location always;\n",
                     policy.is_report_only ? "$upstream_http_location" : kRefusedRedirect);
}

}  // namespace

std::string regex_literal(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_-";
  std::string out;
  for (const char each : text) {
    out += kPlain.find(each) == std::string_view::npos ? fmt::format("\\x{:02x}", static_cast<unsigned char>(each))
                                                       : std::string(1, each);
  }
  return out;
}

std::string border_directives(const agreement::BrowserPolicy& policy) {
  std::string out, header_lines;
  int number = 0;
  for (const auto& [name, value] : agreement::border_headers(policy)) {
    const std::string variable = fmt::format("border_{}", ++number);
    out += define_text(variable, value);
    out += fmt::format("proxy_hide_header {0};\nadd_header {0} ${1} always;\n", name, variable);
    header_lines += fmt::format(R"({}: ${}\r\n)", name, variable);
  }
  out += redirect_directives(policy);
  // Browsers remember these, so they would outlast report-only mode.
  if (policy.is_report_only)
    return out + "proxy_hide_header Alt-Svc;\nproxy_hide_header NEL;\nproxy_hide_header Report-To;\n";
  // The empty service worker must be able to replace one of any scope.
  out += "map $http_service_worker $worker_scope { script /; }\nadd_header Service-Worker-Allowed $worker_scope;\n";
  for (const std::string_view name : agreement::removed_headers()) out += fmt::format("proxy_hide_header {};\n", name);
  return out.append(kAppPolicy).append(kLinksAndTypes) + fmt::format(kUnframedBodies, header_lines);
}

std::string border_refusals(const agreement::BrowserPolicy& policy) {
  if (policy.is_report_only) return "";
  // A service worker could make up pages that have none of the headers. An error would leave an installed one in
  // place, so browsers get one that does nothing.
  return fmt::format(R"(if ($http_service_worker) {{ rewrite ^ /.holdfast/service-worker last; }}
  location = /.holdfast/service-worker {{ internal; default_type text/javascript; return 200 "skipWaiting();"; }}
  location = {} {{ return 403 "This site redirected you to another site that its agreement does not list.\n"; }})",
                     kRefusedRedirect);
}

}  // namespace holdfast::workload
