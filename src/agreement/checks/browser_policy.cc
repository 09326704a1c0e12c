#include "agreement/checks/browser_policy.h"

#include <algorithm>
#include <array>

namespace holdfast::agreement {

std::vector<HttpHeader> border_headers(const BrowserPolicy& policy) {
  std::string sources = "default-src 'self' 'unsafe-inline' 'unsafe-eval' data: blob:";
  std::string forms = "form-action 'self'", patterns = "response-origin";
  const auto allow = [&](const std::string& origin) {
    // An https source does not match a WebSocket's wss URL.
    sources += " " + origin + (origin.starts_with("http") ? " ws" + origin.substr(4) : "");
    forms += " " + origin;
    patterns += " \"" + origin + '"';
  };
  for (const std::string& host : policy.hosts) allow("https://" + host);
  for (const std::string& origin : policy.origins) allow(origin);
  const std::string suffix = policy.is_report_only ? "-Report-Only" : "";
  // An allowlist blocks either all redirects or none, so the port checks their targets itself.
  return {{"Content-Security-Policy" + suffix, sources + "; " + forms},
          {"Connection-Allowlist" + suffix, "(" + patterns + ");redirects=allow;webrtc=block"}};
}

std::span<const std::string_view> removed_headers() {
  static constexpr auto kNames = std::to_array<std::string_view>(
      {// Navigation, prefetching and other routes to the site.
       "Refresh", "Speculation-Rules", "Alt-Svc", "Alternate-Protocol", "Onion-Location", "X-DNS-Prefetch-Control",
       "SourceMap", "X-SourceMap",
       // Reports.
       "NEL", "Report-To", "Reporting-Endpoints", "Expect-CT", "Expect-Staple", "Public-Key-Pins", "X-XSS-Protection",
       "X-Content-Security-Policy", "X-WebKit-CSP", "Connection-Allowlist-Report-Only",
       "Content-Security-Policy-Report-Only", "Cross-Origin-Embedder-Policy-Report-Only",
       "Cross-Origin-Opener-Policy-Report-Only", "Document-Isolation-Policy-Report-Only", "Document-Policy-Report-Only",
       "Feature-Policy-Report-Only", "Integrity-Policy-Report-Only", "Permissions-Policy-Report-Only",
       "Public-Key-Pins-Report-Only", "X-Content-Security-Policy-Report-Only", "X-WebKit-CSP-Report-Only",
       // Advertising interfaces, device-bound sessions and experiments.
       "Attribution-Reporting-Info", "Attribution-Reporting-Register-OS-Source",
       "Attribution-Reporting-Register-OS-Trigger", "Attribution-Reporting-Register-Source",
       "Attribution-Reporting-Register-Trigger", "Observe-Browsing-Topics", "Shared-Storage-Write",
       "Sec-Session-Challenge", "Sec-Session-Registration", "Secure-Session-Challenge", "Secure-Session-Registration",
       "Origin-Trial"});
  return kNames;
}

bool is_narrowed(const BrowserPolicy& previous, const BrowserPolicy& next) {
  const auto loses_one = [](const std::vector<std::string>& before, const std::vector<std::string>& after) {
    return std::ranges::any_of(before, [&](const std::string& each) { return std::ranges::count(after, each) == 0; });
  };
  return loses_one(previous.hosts, next.hosts) ||
         (!next.is_report_only && (previous.is_report_only || loses_one(previous.origins, next.origins)));
}

}  // namespace holdfast::agreement
