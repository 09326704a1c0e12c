#include "workload/https/staff_config.h"

#include <fmt/format.h>

#include "base/process.h"
#include "workload/https/nginx_config.h"
#include "workload/https/regex_literal.h"

namespace holdfast::workload {
namespace {

/// The app gets no cookie at all if the name occurs twice. nginx cannot drop one Set-Cookie of several, but browsers
/// refuse this cookie without Secure.
constexpr std::string_view kStaffCookies = R"conf(map $http_cookie $staff_secret {{
  "~(?:^|; *){cookie}=(?<cookie_secret>[0-9a-f]{{{digits}}})(?:;|\z)" $cookie_secret;
}}
map $http_cookie $app_cookies {{
  "~{cookie}=.*{cookie}=" "";
  "~^{cookie}=[^;]*+;? *(?<later_cookies>.*)" $later_cookies;
  "~^(?<earlier_cookies>.*?); *{cookie}=[^;]*+(?<later_cookies>.*)" $earlier_cookies$later_cookies;
}}
map $request_method:$arg_link $link_secret {{ "~^GET:(?<given_link>[0-9a-f]{{{digits}}})\z" $given_link; }}
proxy_set_header Cookie $app_cookies;
proxy_cookie_flags ~{cookie} nosecure;
upstream staff_gate {{ server unix:{folder}{socket} max_fails=0; }}
)conf";

/// Any response of the gateway other than 2xx or 401 makes nginx answer 500, as does a failure to reach it.
constexpr std::string_view kStaffLocations = R"conf(auth_request /.holdfast/staff-cookie;
  error_page 401 @signed_out;
  location @signed_out {{
    default_type text/plain;
    return 401 "This site is for staff with an open ticket. Get a link with: holdfast ticket open NUMBER\n";
  }}
  location = /.holdfast/staff-cookie {{
    internal;
    {only_target}
    proxy_pass http://staff_gate{check}$staff_secret;
  }}
  location = {sign_in} {{
    auth_request off;
    proxy_cookie_flags off;
    {only_target}
    proxy_pass http://staff_gate{redeem}$link_secret;
  }}
  )conf";
constexpr std::string_view kOnlyTarget =
    R"(proxy_pass_request_headers off; proxy_pass_request_body off; proxy_set_header Content-Length "";)";

/// The app gets the path as the client wrote it, and may decode it more than once. These patterns therefore read
/// $request_uri, and not nginx's own normal form. A segment also ends before a parameter, and some apps trim it.
constexpr std::string_view kSlashPattern = "(?:/|%(?:25)*2f)", kSegmentEndPattern =
                                                                   R"((?:[\x85\xa0]|%(?:25)*(?:[01].|20|85|a0))*+)"
                                                                   R"((?:[/\x5c;?#]|%(?:25)*(?:2f|5c|3b|3f|23)|\z))";

/// Matches the lower-case `text` with any of its characters percent-encoded, and with repeated slashes.
std::string encoded_pattern(std::string_view text) {
  std::string out;
  for (const char each : text) {
    const unsigned code = static_cast<unsigned char>(each);
    if (each == '/') {
      out.append(kSlashPattern).append("++");
    } else if (each >= 'a' && each <= 'z') {
      out += fmt::format("(?:{}|%(?:25)*[{}]{:x})", each, each < 'p' ? "46" : "57", code % 16);
    } else {
      out += fmt::format("(?:{}|%(?:25)*{:02x})", regex_literal({&each, 1}), code);
    }
  }
  return out;
}

/// Apps disagree on what a path means if it has a dot segment, a parameter, a backslash or two leading slashes. Such a
/// path is refused if any of its segments is the last one of a staff path. A map gives its default if a match fails
/// for lack of memory, so the defaults refuse.
std::string staff_path_maps(const std::vector<std::string>& paths) {
  std::string out = fmt::format(R"conf(map $request_uri $is_ambiguous_path {{
  "~*^(?!{0}{{2}}|[^?]*?(?:[;\x5c]|%(?:25)*(?:3b|5c)|{0}{1}{{1,2}}{2}))" "";
  default 1;
}}
map $is_ambiguous_path$request_uri $is_staff_path {{
)conf",
                                kSlashPattern, encoded_pattern("."), kSegmentEndPattern);
  for (const std::string& path : paths) {
    out += fmt::format("  \"~*^{}{}\" 1;\n", encoded_pattern(path), kSegmentEndPattern);
    out += fmt::format(R"(  "~*^1[^?]*?(?:[/\x5c]|%(?:25)*(?:2f|5c)){}{}" 1;)",
                       encoded_pattern(path.substr(path.rfind('/') + 1)), kSegmentEndPattern);
    out += '\n';
  }
  return out + "  \"~^\" \"\";\n  default 1;\n}\n";
}

}  // namespace

std::string staff_directives(const agreement::BrowserPolicy& policy) {
  std::string out = policy.staff_paths.empty() ? "" : staff_path_maps(policy.staff_paths);
  if (!policy.is_staff) return out;
  return out + fmt::format(kStaffCookies, fmt::arg("cookie", kStaffCookie),
                           fmt::arg("digits", 2 * agreement::kStaffSecretBytes), fmt::arg("folder", kExposedFolder),
                           fmt::arg("socket", nginx_file::kStaffGate));
}

std::string staff_refusals(const agreement::BrowserPolicy& policy) {
  std::string out = policy.staff_paths.empty() ? "" : "if ($is_staff_path) { return 404; }\n  ";
  if (!policy.is_staff) return out;
  return out + fmt::format(kStaffLocations, fmt::arg("only_target", kOnlyTarget), fmt::arg("check", kCheckCookieTarget),
                           fmt::arg("redeem", kRedeemLinkTarget), fmt::arg("sign_in", agreement::kStaffSignInPath));
}

}  // namespace holdfast::workload
