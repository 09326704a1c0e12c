#include "workload/https/nginx_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "base/process.h"
#include "workload/https/border_config.h"
#include "workload/https/regex_literal.h"
#include "workload/https/staff_config.h"

namespace holdfast::workload {
namespace {

/// nginx allocates about 420 bytes for each possible connection when it starts. This total is twice what the
/// WebSockets need that fit into one address's range of ports.
constexpr std::uint64_t kNginxConnectionsMax = 1U << 18;
/// nginx must run out of connections before it runs out of descriptors, because it reports only the former.
constexpr std::uint64_t kNginxOwnDescriptors = 64;

/// nginx's messages about a request contain its URL, so the gateway only counts them. nginx cannot write to the folder
/// of its temporary files, and needs none because nothing is buffered. A pipe takes 4 KiB at once, so the workers'
/// lines do not mix.
constexpr std::string_view kSettings = R"conf(daemon off;
worker_processes {workers};
pid {folder}{pid};
error_log stderr emerg;
pcre_jit on;
events {{ worker_connections {connections}; }}
http {{
log_format refusal redirect;
access_log {folder}{events} refusal if=$is_refused_redirect;
error_log {folder}{events} alert;
map $request_uri $page {{ "~^(?<page_start>[^?]{{0,200}})" $page_start; }}
log_format response "$status $request_method $host$page";
access_log {folder}{responses} response buffer=4k flush=1s if=$upstream_status;
client_body_temp_path {folder};
proxy_temp_path {folder};
fastcgi_temp_path {folder};
scgi_temp_path {folder};
uwsgi_temp_path {folder};
server_tokens off;
server_names_hash_bucket_size 512;
variables_hash_bucket_size 256;
proxy_headers_hash_bucket_size 256;
ssl_protocols TLSv1.2 TLSv1.3;
ssl_ciphers ECDHE+AESGCM:ECDHE+CHACHA20;
ssl_session_cache shared:sessions:10m;
ssl_session_tickets off;
client_max_body_size 0;
client_body_buffer_size 256k;
http2_max_concurrent_streams 64;
large_client_header_buffers 4 32k;
proxy_http_version 1.1;
proxy_request_buffering off;
proxy_buffering off;
proxy_buffer_size 64k;
proxy_buffers 4 64k;
proxy_max_temp_file_size 0;
proxy_connect_timeout 10s;
proxy_read_timeout 1h;
proxy_send_timeout 1h;
proxy_next_upstream error;
proxy_redirect off;
proxy_ignore_headers X-Accel-Redirect X-Accel-Expires X-Accel-Limit-Rate X-Accel-Buffering X-Accel-Charset;
)conf";

/// Only WebSockets are upgraded. In a tunnel such as h2c, a client could send its own forwarding headers.
constexpr std::string_view kRequestHeaders =
    R"conf(map $http_host $port_suffix { "~(?<given_suffix>:\d{1,5})$" $given_suffix; }
map $port_suffix $public_port { "~(?<given_port>\d+)" $given_port; default 443; }
map $proxy_protocol_addr $client_node { "~:" '"[$proxy_protocol_addr]"'; default $proxy_protocol_addr; }
map $http_upgrade $websocket { websocket websocket; }
map $websocket $websocket_connection { websocket upgrade; }
proxy_set_header Host $host$port_suffix;
proxy_set_header Upgrade $websocket;
proxy_set_header Connection $websocket_connection;
proxy_set_header Forwarded 'for=$client_node;proto=https;host="$host$port_suffix"';
proxy_set_header X-Forwarded-For $proxy_protocol_addr;
proxy_set_header X-Real-IP $proxy_protocol_addr;
proxy_set_header X-Forwarded-Proto https;
proxy_set_header X-Forwarded-Host $host$port_suffix;
proxy_set_header X-Forwarded-Port $public_port;
)conf";

/// Frameworks trust these as they would a proxy's.
constexpr auto kForgeableHeaders = std::to_array<std::string_view>({"CF-Connecting-IP",
                                                                    "Client-IP",
                                                                    "Fastly-Client-IP",
                                                                    "Forwarded-For",
                                                                    "Front-End-Https",
                                                                    "Proxy",
                                                                    "True-Client-IP",
                                                                    "X-Client-IP",
                                                                    "X-Cluster-Client-IP",
                                                                    "X-Forwarded",
                                                                    "X-Forwarded-Prefix",
                                                                    "X-Forwarded-Protocol",
                                                                    "X-Forwarded-Scheme",
                                                                    "X-Forwarded-Server",
                                                                    "X-Forwarded-Ssl",
                                                                    "X-Original-Forwarded-For",
                                                                    "X-Original-URL",
                                                                    "X-Rewrite-URL",
                                                                    "X-Scheme",
                                                                    "X-Url-Scheme"});

/// A connection to the app is short-lived, so that nginx closes it before the app does, and leaves a terminating pod.
constexpr std::string_view kReuse = "keepalive 64; keepalive_timeout 500ms; keepalive_time 1s;";

constexpr std::string_view kServer = R"(server {{
  listen unix:{folder}{listener};
  server_name {host};
  {certificate}
  {refusals}
  set $backend $route_{number};
  if (-f {folder}{holding}) {{ set $backend held; }}
  location / {{
    if ($backend = "") {{ return 404; }}
    if (-f {folder}{draining}) {{ rewrite ^ /.holdfast/draining last; }}
    proxy_pass http://$backend;
  }}
  location = /.holdfast/draining {{
    internal;
    keepalive_timeout 0;
    proxy_pass http://$backend$request_uri;
  }}
}}
)";

/// Only the scheme and the authority are passed on, because the rest of a URL can be personal.
constexpr std::string_view kOriginReports = R"conf(map $request_body $reported_url {{
  "~-directive\x22: ?\x22frame-ancestors" "";
  "~\x22blocked-uri\x22: ?\x22(?<blocked_uri>[^\x22]*)" $blocked_uri;
}}
map $is_refused_redirect:$uri $blocked_url {{ "~^1" $upstream_http_location; :{2} $reported_url; }}
map $blocked_url $blocked_origin {{
  "~^(?:(?<blocked_scheme>[\w.+-]{{1,100}}):|/)/+(?:[^/?#]*@)?(?<blocked_host>[\w.:\[\]-]{{0,260}})" $blocked_scheme://$blocked_host;
}}
log_format origin "origin $blocked_origin";
access_log {0}{1} origin if=$blocked_origin;
upstream nowhere {{ server unix:{0}/nowhere down; }}
)conf";

/// nginx reads a request's body only to pass it on, so a report goes to an upstream that is down.
constexpr std::string_view kReportPath = "/.holdfast/report", kReportLocations = R"(
  location = {} {{
    client_max_body_size 64k;
    proxy_request_buffering on;
    proxy_pass http://nowhere;
    error_page 502 = @reported;
  }}
  location @reported {{ return 204; }})";

bool is_plain_origin(const std::string& origin) {
  constexpr std::string_view kScheme = "https://";
  return origin.starts_with(kScheme) &&
         origin.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.:", kScheme.size()) == std::string::npos;
}

std::string_view without_last_slashes(std::string_view path) { return path.substr(0, path.find_last_not_of('/') + 1); }

std::string certificate_lines(const std::string& host) {
  return fmt::format("ssl_certificate {0}{1}{2}; ssl_certificate_key {0}{1}{2};", kExposedFolder,
                     nginx_file::kCertificates, host);
}

std::string upstream_name(const HttpRoute& route) {
  std::string out = "service_" + route.address.text(route.port);
  std::ranges::replace_if(
      out, [](char each) { return each == ':' || each == '[' || each == ']'; }, '_');
  return out;
}

std::string upstreams(const HttpsSite& site) {
  const std::string fallback = fmt::format("server unix:{}{} max_fails=0", kExposedFolder, nginx_file::kFallback);
  const std::string servers =
      site.address ? fmt::format("server {} max_fails=0; {} backup", site.address->text(site.port), fallback)
                   : fallback;
  std::set<std::string> blocks{fmt::format("upstream app {{ {}; {} }}\n", servers, kReuse)};
  blocks.insert(fmt::format("upstream held {{ {}; }}\n", fallback));
  for (const HttpRoute& route : site.routes) {
    // A Service is listed twice, so that a refused connection is tried again and can reach another pod.
    blocks.insert(fmt::format("upstream {0} {{ server {1} max_fails=0; server {1} max_fails=0 backup; {2} }}\n",
                              upstream_name(route), route.address.text(route.port), kReuse));
  }
  return fmt::format("{}", fmt::join(blocks, ""));
}

/// A map is used because nginx's own prefix locations match parts of segments, and redirect /path to /path/.
std::string route_map(const std::vector<HttpRoute>& routes, std::size_t number) {
  std::string out = fmt::format("map $uri $route_{} {{\n", number);
  for (const HttpRoute& route : routes) {
    const std::string pattern = route.is_exact ? regex_literal(route.path) + R"(\z)"
                                               : regex_literal(without_last_slashes(route.path)) + R"((?:/|\z))";
    out += fmt::format("  \"~^{}\" {};\n", pattern, upstream_name(route));
  }
  return out + (routes.empty() ? "  default app;\n}\n" : "}\n");
}

}  // namespace

std::vector<HttpRoute> routes_of_host(const std::vector<HttpRoute>& routes, const std::string& host) {
  // A wildcard stands for exactly one label.
  const std::array<std::string, 3> patterns{host, "*" + host.substr(std::min(host.find('.'), host.size())), ""};
  std::vector<HttpRoute> out = routes;
  std::erase_if(out, [&](const HttpRoute& route) { return std::ranges::count(patterns, route.host) == 0; });
  std::ranges::stable_sort(out, {}, [&](const HttpRoute& route) {
    return std::tuple(route.path.empty(), std::ranges::find(patterns, route.host) - patterns.begin(),
                      -std::ssize(without_last_slashes(route.path)), !route.is_exact);
  });
  return out;
}

std::optional<NginxRefusal> parse_nginx_event(std::string_view line) {
  if (line == "redirect") return NginxRefusal::redirect;
  if (line.find("worker_connections are not enough") != std::string_view::npos) return NginxRefusal::connection;
  return std::nullopt;
}

Result<std::string> nginx_config(const HttpsSite& site, unsigned workers, std::uint64_t descriptors_max) {
  const auto is_agreed = [&site](const auto& each) { return std::ranges::count(site.browser.hosts, each.first) > 0; };
  if (site.certificates.empty() || !std::ranges::all_of(site.certificates, is_agreed) ||
      !std::ranges::all_of(site.browser.hosts, is_host_name) ||
      !std::ranges::all_of(site.browser.app_redirects, agreement::is_app_redirect) ||
      !std::ranges::all_of(site.browser.origins, is_plain_origin)) {
    return fail(Code::invalid, "workload.https.site", "",
                "this gateway does not understand the port's hosts or origins; upgrade Holdfast on this machine");
  }
  const std::uint64_t connections =
      std::min(descriptors_max - std::min(descriptors_max / 2, kNginxOwnDescriptors), kNginxConnectionsMax / workers);
  std::string out =
      fmt::format(kSettings, fmt::arg("connections", connections), fmt::arg("events", nginx_file::kEvents),
                  fmt::arg("responses", nginx_file::kResponses), fmt::arg("workers", workers),
                  fmt::arg("folder", kExposedFolder), fmt::arg("pid", nginx_file::kPid));
  out += kRequestHeaders;
  for (const std::string_view name : kForgeableHeaders) out += fmt::format("proxy_set_header {} \"\";\n", name);
  out += border_directives(site.browser, site.reports_origins ? kReportPath : "") + upstreams(site);
  out += staff_directives(site.browser);
  std::string refusals = staff_refusals(site.browser) + border_refusals(site.browser);
  if (site.reports_origins) {
    out += fmt::format(kOriginReports, kExposedFolder, nginx_file::kEvents, kReportPath);
    refusals += fmt::format(kReportLocations, kReportPath);
  }
  // nginx 1.25 deprecates this way to turn on HTTP/2, but 1.22 has no other.
  out += fmt::format(
      "server {{\n  listen unix:{}{} default_server ssl http2 proxy_protocol backlog=4096;\n  {}\n  return 421;\n}}\n",
      kExposedFolder, nginx_file::kListener, certificate_lines(site.certificates.begin()->first));
  std::size_t number = 0;
  for (const auto& [host, certificate] : site.certificates) {
    out += route_map(routes_of_host(site.routes, host), ++number);
    out += fmt::format(kServer, fmt::arg("folder", kExposedFolder), fmt::arg("listener", nginx_file::kListener),
                       fmt::arg("host", host), fmt::arg("certificate", certificate_lines(host)),
                       fmt::arg("refusals", refusals), fmt::arg("number", number),
                       fmt::arg("draining", nginx_file::kDraining), fmt::arg("holding", nginx_file::kHolding));
  }
  return out + "}\n";
}

}  // namespace holdfast::workload
