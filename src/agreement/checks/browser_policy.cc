#include "agreement/checks/browser_policy.h"

#include <algorithm>
#include <array>

namespace holdfast::agreement {

std::vector<HttpHeader> border_headers(const BrowserPolicy& policy) {
  std::string sources = "default-src 'self' 'unsafe-inline' 'unsafe-eval' data: blob:";
  std::string sites = "'self'", patterns = "response-origin";
  const auto allow = [&](const std::string& origin) {
    // An https source does not match a WebSocket's wss URL.
    sources += " " + origin + (origin.starts_with("http") ? " ws" + origin.substr(4) : "");
    sites += " " + origin;
    patterns += " \"" + origin + '"';
  };
  for (const std::string& host : policy.hosts) allow("https://" + host);
  for (const std::string& origin : policy.origins) allow(origin);
  // An allowlist cannot tell a navigation from a request. With these patterns, only the other policy stops requests.
  if (policy.has_external_links) patterns += R"( "https://*:*" "http://*:*")";
  sources += "; form-action " + sites;
  // A consent page posts a form, and browsers check each redirect that follows against form-action.
  for (const std::string& target : policy.app_redirects)
    sources +=
        target == kLoopbackTarget ? " http://127.0.0.1:* http://localhost:*" : " " + target.substr(0, target.find('/'));
  if (policy.is_isolated) sources += "; frame-ancestors " + sites;
  const std::string suffix = policy.is_report_only ? "-Report-Only" : "";
  // An allowlist blocks either all redirects or none, so the port checks their targets itself.
  return {{"Content-Security-Policy" + suffix, sources},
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

bool is_app_redirect(std::string_view target) {
  static constexpr auto kWebSchemes = std::to_array<std::string_view>(
      {// Browsers handle these themselves.
       "about", "blob", "data", "file", "filesystem", "ftp", "http", "https", "javascript", "view-source", "ws", "wss",
       // These pass any URL to a browser.
       "android-app", "brave", "firefox", "googlechrome", "googlechromes", "intent", "microsoft-edge"});
  if (!target.ends_with("://")) return target == kLoopbackTarget;
  const std::string_view scheme = target.substr(0, target.size() - 3);
  return !scheme.empty() && scheme.size() <= 100 && scheme.front() >= 'a' &&
         scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") == std::string_view::npos &&
         std::ranges::count(kWebSchemes, scheme) == 0 && !scheme.starts_with("web+") && !scheme.ends_with("-http") &&
         !scheme.ends_with("-https");
}

bool is_narrowed(const BrowserPolicy& previous, const BrowserPolicy& next) {
  const auto loses_one = [](const std::vector<std::string>& before, const std::vector<std::string>& after) {
    return std::ranges::any_of(before, [&](const std::string& each) { return std::ranges::count(after, each) == 0; });
  };
  if (loses_one(previous.hosts, next.hosts)) return true;
  // A policy without hosts has served nothing yet.
  if (previous.hosts.empty()) return false;
  if (previous.is_staff != next.is_staff || loses_one(next.staff_paths, previous.staff_paths)) return true;
  if (next.is_report_only) return false;
  return previous.is_report_only || (next.is_isolated && !previous.is_isolated) ||
         (previous.has_external_links && !next.has_external_links) || loses_one(previous.origins, next.origins) ||
         loses_one(previous.app_redirects, next.app_redirects);
}

}  // namespace holdfast::agreement
