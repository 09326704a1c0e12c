// What an HTTPS port tells browsers. The gateway sends these headers, and `doctor` and `watch` check them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::agreement {

/// The redirect target that stands for any HTTP port on the person's own device (RFC 8252, 7.3).
inline constexpr std::string_view kLoopbackTarget = "loopback";

/// A ticket's link is this path with `?link=` and a secret. A staff port's 401 names the scheme in WWW-Authenticate.
inline constexpr std::string_view kStaffSignInPath = "/.holdfast/sign-in", kStaffAuthScheme = "Holdfast-Ticket";
/// The secret of a link or of a staff cookie has this many random bytes, and is written in hex.
inline constexpr std::size_t kStaffSecretBytes = 32;

struct BrowserPolicy {
  std::vector<std::string> hosts;    ///< the port's own names
  std::vector<std::string> origins;  ///< the agreed origins whose party may receive data now
  bool is_report_only = false;
  bool is_isolated = false;
  std::vector<std::string> app_redirects{};
  std::vector<std::string> staff_paths{};  ///< They get 404.
  bool is_staff = false;                   ///< Each request needs the cookie that a ticket's link sets.
  bool has_external_links = false;         ///< Pages may navigate to any site.
  bool operator==(const BrowserPolicy&) const = default;
};

struct HttpHeader {
  std::string name, value;
};

/// The Content-Security-Policy and the Connection-Allowlist of every response, or their report-only forms.
std::vector<HttpHeader> border_headers(const BrowserPolicy& policy);

/// The app's response headers that an enforcing port removes, because they make a browser report or connect elsewhere.
std::span<const std::string_view> removed_headers();

/// True for kLoopbackTarget, and for a scheme such as "app.shop://" that is not known to open web pages.
bool is_app_redirect(std::string_view target);

/// True if `next` forbids something that `previous` allows.
bool is_narrowed(const BrowserPolicy& previous, const BrowserPolicy& next);

}  // namespace holdfast::agreement
