// A header that needs checking is hidden, and its checked value is added again. nginx 1.22 gives a variable the first
// of several headers, and later versions join them. Either way, only what was checked is sent.
#include "workload/https/border_config.h"

#include <fmt/format.h>

#include "workload/https/isolation_config.h"
#include "workload/https/regex_literal.h"

namespace holdfast::workload {
namespace {

constexpr std::string_view kRefusedRedirect = "/.holdfast/refused-redirect";
/// A word of the configuration must fit into 4 KiB.
constexpr std::size_t kWordBytesMax = 2000;

/// Browsers enforce every policy, so the app's own can only restrict. Its reports are exempt, and are removed. A 304
/// would replace it in a browser's cache with ours alone, so a document that has one is not stored.
constexpr std::string_view kAppPolicy = R"conf(map $policy_without_reports $app_policy {
  "~*^(?!.*(?<![\w./-])report-(?:uri|to)(?![\w.-]))[\x09\x20-\x7e]+$" $policy_without_reports;
}
map "$upstream_http_content_type\n$app_policy" $policy_caching { "~*^(?:.*(?:html|xml).*)?\n." no-store; }
add_header Content-Security-Policy $app_policy always;
add_header Cache-Control $policy_caching always;
)conf";

/// A signed exchange would redirect to a URL in its body.
constexpr std::string_view kContentTypes = R"conf(map $upstream_http_content_type $checked_type {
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

/// Many apps count a click on their own host, and then redirect. Only a window's GET may leave that way, so that no
/// form's content follows it, and no frame, image or script.
constexpr std::string_view kLinkRedirects =
    R"conf(map "$request_method\n$http_sec_fetch_dest\n$upstream_http_location" $link_location {{
  "~*^GET\ndocument\n(?:https?:)?//[^\x00-\x1f]+\z" $upstream_http_location;
  default {};
}}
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

/// Defines $policy_without_reports. A map replaces only one match, so each of a chain removes one directive. The last
/// one cuts from the first that remains to the last.
std::string report_removal() {
  constexpr int kSingleRemovals = 8;
  const std::string report = R"((?<![^;,\s])report-(?:uri|to)(?![\w.-])[^;,]*+)";
  std::string out, from = "upstream_http_content_security_policy";
  const auto remove = [&](const std::string& pattern, const std::string& to) {
    out +=
        fmt::format(
            R"(map ${0} ${1} {{ "~*^(?<before_report>.*?){2}(?<after_report>.*)$" $before_report$after_report; default ${0}; }})",
            from, to, pattern) +
        "\n";
    from = to;
  };
  for (int step = 0; step < kSingleRemovals; ++step) remove(report, fmt::format("policy_{}", step));
  remove(fmt::format("{0}(?:.*{0})?", report), "policy_without_reports");
  return out;
}

/// APIs page with Link (RFC 8288). The header passes whole if all of its links stay on the host and load nothing.
/// Otherwise the paging links to the port's hosts are picked out. Only a checked target can follow a "<", so it does
/// not matter where a client splits the list.
std::string link_directives(const agreement::BrowserPolicy& policy) {
  const std::string path = R"((?:[/?#][^\x00-\x20<>\x22\x5c]*+)?)", relative = R"((?!//)[\w.~%@+-]*+)";
  const std::string parameters =
      R"((?![^<]*(?:srcset|pre(?:load|fetch|render|connect)|stylesheet|serviceworker|-dictionary)))"
      R"((?:[ \t]*+;(?:[^\x00-\x08\x0a-\x1f<>\x22\x5c;,]++|\x22[^\x00-\x1f<>\x22\x5c]*+\x22)*+)++)";
  std::string out, picked;
  for (const std::string_view relation : {"next", "prev", "first", "last"}) {
    out += fmt::format("map $upstream_http_link $link_{} {{\n", relation);
    const auto pick = [&](const std::string& dropped, const std::string& kept, const std::string& origin) {
      out +=
          fmt::format(
              R"x(  "~*<{}(?<link_rest>{}{}>(?=[^<]*\brel *= *(?:\x22[\w ]*)?\b{}(?:ious)?\b){})" ", <{}$link_rest";)x",
              dropped, kept, path, relation, parameters, origin) +
          "\n";
    };
    pick("", relative, "");
    for (const std::string& host : policy.hosts)
      pick("(?:https?:)?//" + regex_literal(host) + R"((?::\d+)?)", "", "https://" + host + "$port_suffix");
    out += "}\n";
    picked += fmt::format("$link_{}", relation);
  }
  return out + fmt::format(R"conf(map {} $paging_links {{ "~^, (?<picked_links>.*)" $picked_links; }}
map "$host$port_suffix $upstream_http_link" $checked_links {{
  "~*^(\S+) (?:<(?:https://\1|{}){}>{}(?:,[ \t,]*+|\z))++\z" $upstream_http_link;
  default $paging_links;
}}
proxy_hide_header Link;
add_header Link $checked_links always;
)conf",
                           picked, relative, path, parameters);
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
    for (const std::string& target : policy.app_redirects) {
      accept(target == agreement::kLoopbackTarget
                 ? R"(http://(?:127\.0\.0\.1|\[::1\]|localhost)(?::\d+)?)"
                 : regex_literal(target.substr(0, target.find('/'))) + R"([^\x00-\x1f/?#]*)");
    }
    for (const std::string& origin : policy.origins) {
      const std::string authority = origin.substr(origin.find("//"));
      accept("(?:https:)?" + regex_literal(authority) + (authority.find(':') == std::string::npos ? "(?::443)?" : ""));
    }
  }
  const std::string_view otherwise = policy.is_report_only       ? "$upstream_http_location"
                                     : policy.has_external_links ? "$link_location"
                                                                 : kRefusedRedirect;
  out += fmt::format("  default {};\n}}\nproxy_hide_header Location;\nadd_header Location $checked_location always;\n",
                     otherwise);
  return policy.has_external_links ? out + fmt::format(kLinkRedirects, kRefusedRedirect) : out;
}

}  // namespace

std::string border_directives(const agreement::BrowserPolicy& policy, std::string_view report_path) {
  std::string out, header_lines;
  int number = 0;
  for (const auto& [name, value] : agreement::border_headers(policy)) {
    const std::string variable = fmt::format("border_{}", ++number);
    const bool reports = !report_path.empty() && name.starts_with("Content-Security-Policy");
    out += define_text(variable, reports ? fmt::format("{}; report-uri {}", value, report_path) : value);
    out += fmt::format("proxy_hide_header {0};\nadd_header {0} ${1} always;\n", name, variable);
    header_lines += fmt::format(R"({}: ${}\r\n)", name, variable);
  }
  out += redirect_directives(policy);
  out += fmt::format("map $checked_location $is_refused_redirect {{ ~^{}$ 1; }}\n", regex_literal(kRefusedRedirect));
  // Browsers remember these, so they would outlast report-only mode.
  if (policy.is_report_only)
    return out + "proxy_hide_header Alt-Svc;\nproxy_hide_header NEL;\nproxy_hide_header Report-To;\n";
  // The empty service worker must be able to replace one of any scope.
  out += "map $http_service_worker $worker_scope { script /; }\nadd_header Service-Worker-Allowed $worker_scope;\n";
  for (const std::string_view name : agreement::removed_headers()) out += fmt::format("proxy_hide_header {};\n", name);
  out += report_removal().append(kAppPolicy).append(kContentTypes) + link_directives(policy);
  if (policy.is_isolated) out += isolation_directives(policy);
  return out + fmt::format(kUnframedBodies, header_lines);
}

std::string border_refusals(const agreement::BrowserPolicy& policy) {
  if (policy.is_report_only) return "";
  // A service worker could make up pages that have none of the headers. An error would leave an installed one in
  // place, so browsers get one that does nothing.
  return fmt::format(R"({}
  if ($http_service_worker) {{ rewrite ^ /.holdfast/service-worker last; }}
  location = /.holdfast/service-worker {{ internal; default_type text/javascript; return 200 "skipWaiting();"; }}
  location = {} {{ return 403 "This site redirected you to a site or app that its agreement does not list.\n"; }})",
                     policy.is_isolated ? kIsolationRefusals : "", kRefusedRedirect);
}

}  // namespace holdfast::workload
