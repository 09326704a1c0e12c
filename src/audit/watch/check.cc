#include "audit/watch/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <sstream>

#include "base/ascii.h"
#include "fetch/probe.h"
#include "ledger/findings/renewals.h"

namespace holdfast::https_check {
namespace {

/// A proxy may join repeated headers with commas (RFC 9110, 5.3). The agreed values contain none.
std::vector<std::string> list_members(const fetch::Headers& headers, std::string_view name) {
  std::vector<std::string> out;
  for (const auto& [key, value] : headers) {
    if (key != ascii_lower(name)) continue;
    std::istringstream members(value + ",");
    for (std::string each; std::getline(members >> std::ws, each, ',');)
      out.push_back(each.erase(each.find_last_not_of(" \t") + 1));
  }
  return out;
}

bool any_contains(const std::vector<std::string>& texts, const std::string& part) {
  return std::ranges::any_of(
      texts, [&](const std::string& each) { return ascii_lower(each).find(part) != std::string::npos; });
}

/// Browsers ignore tabs in a URL, and read a backslash as a slash.
bool leaves_border(const agreement::BrowserPolicy& policy, const std::string& location) {
  std::string url = ascii_lower(location);
  std::erase(url, '\t');
  std::ranges::replace(url, '\\', '/');
  if (url.starts_with("http:") || url.starts_with("https:")) {
    url.erase(0, url.find(':') + 1);
  } else if (!url.starts_with("//")) {
    return false;
  }
  url.erase(0, url.find_first_not_of('/'));
  std::string authority = url.substr(0, url.find_first_of("/?#"));
  authority.erase(0, authority.rfind('@') + 1);
  if (authority.ends_with(":443")) authority.erase(authority.rfind(':'));
  const auto is_host = [&](const char* host) { return (authority + ':').starts_with(host); };
  if (std::ranges::count(policy.app_redirects, agreement::kLoopbackTarget) > 0 &&
      (is_host("127.0.0.1:") || is_host("[::1]:") || is_host("localhost:"))) {
    return false;
  }
  // The agreement does not say at which number a port is published.
  return std::ranges::count(policy.hosts, authority.substr(0, authority.find(':'))) == 0 &&
         std::ranges::count(policy.origins, "https://" + authority) == 0;
}

/// The app's own 401 does not show that the gateway checks tickets.
bool asks_for_ticket(long status, const fetch::Headers& headers) {
  return status == 401 &&
         std::ranges::count(list_members(headers, "WWW-Authenticate"), agreement::kStaffAuthScheme) > 0;
}

std::string address_of(const Access& access, const Port& port, const std::string& host) {
  for (const std::string& key : {host, port.name, std::string()}) {
    if (const auto found = access.addresses.find(key); found != access.addresses.end()) return found->second;
  }
  return {};
}

HostResult check_host(const Port& port, const std::string& host, const Access& access) {
  UnixMillis expiry = 0, renewal_due = 0;
  bool is_app_down = false;
  const auto result = [&](Outcome outcome, const std::string& text) {
    return HostResult{fmt::format("{}/{}/{}", port.workload, port.name, host),
                      outcome,
                      fmt::format("{} (port {} of {}) {}.", host, port.name, port.workload, text),
                      expiry,
                      is_app_down,
                      renewal_due};
  };
  if (!port.is_open)
    return result(Outcome::closed,
                  "was not checked: a suspension, the agreement's end or unconfirmed rights have closed it");
  // The second path gets an error page, to which a server may add other headers.
  for (const char* path : {"/", "/holdfast-header-check"}) {
    const auto response = fetch::probe_https("https://" + host + path, address_of(access, port, host), access.ca_file);
    if (!response) {
      return result(response.error().code == Code::unauthenticated ? Outcome::bad_certificate : Outcome::unknown,
                    "could not be checked, so its headers are unknown; " + response.error().what);
    }
    expiry = response->certificate_expiry;
    renewal_due = expiry - findings::notice_period(expiry - response->certificate_start);
    is_app_down = is_app_down || response->status == 421 || (response->status >= 502 && response->status <= 504);
    if (const auto faults = header_faults(port.policy, response->headers); !faults.empty())
      return result(Outcome::bad_headers,
                    fmt::format("does not send the agreed headers for {}: {}", path, fmt::join(faults, "; ")));
    if (port.policy.is_staff && !asks_for_ticket(response->status, response->headers))
      return result(Outcome::bad_headers, fmt::format("is for staff, but does not ask for a ticket at {}", path));
  }
  if (port.policy.is_report_only)
    return result(Outcome::report_only, "is report-only, as agreed, so its pages can contact any site");
  return result(Outcome::enforced,
                port.policy.is_staff ? "sends the agreed headers, and asks for a ticket" : "sends the agreed headers");
}

}  // namespace

std::vector<std::string> header_faults(const agreement::BrowserPolicy& policy, const fetch::Headers& headers) {
  const std::string allowlist_name = agreement::border_headers(policy).back().name;
  const std::vector<std::string> allowlists = list_members(headers, allowlist_name);
  agreement::BrowserPolicy served = policy;
  if (!allowlists.empty())
    std::erase_if(served.origins, [&](const std::string& each) { return !any_contains(allowlists, '"' + each + '"'); });
  std::vector<std::string> out;
  for (const auto& [name, value] : agreement::border_headers(served)) {
    const std::vector<std::string> seen = list_members(headers, name);
    if (seen.empty()) {
      const bool is_missing = list_members(headers, name + "-Report-Only").empty();
      out.push_back(name + (is_missing ? " is missing" : " is sent as report-only"));
    } else if (std::ranges::count(seen, value) == 0 ||
               (name == allowlist_name && seen.size() > 1 && !policy.is_report_only)) {
      out.push_back(name + " differs from the agreed one");
    }
  }
  if (policy.is_report_only) return out;  // Such a port removes and refuses nothing.
  // Browsers enforce every policy, so the app's own can only restrict more. But its reports could go anywhere.
  if (any_contains(list_members(headers, "Content-Security-Policy"), "report-uri "))
    out.emplace_back("a policy makes browsers send reports");
  for (const std::string_view name : agreement::removed_headers()) {
    if (!list_members(headers, name).empty()) out.push_back(fmt::format("{} is not removed", name));
  }
  const auto redirects_out = [&](const auto& each) {
    return each.first == "location" && leaves_border(policy, each.second);
  };
  if (std::ranges::any_of(headers, redirects_out)) out.emplace_back("it redirects to an unlisted origin");
  return out;
}

std::vector<HostResult> check_ports(const std::vector<Port>& ports, const Access& access) {
  std::vector<std::future<HostResult>> pending;
  for (const Port& port : ports) {
    for (const std::string& host : port.policy.hosts)
      pending.push_back(std::async(std::launch::async, [&] { return check_host(port, host, access); }));
  }
  std::vector<HostResult> out(pending.size());
  std::ranges::transform(pending, out.begin(), [](auto& each) { return each.get(); });
  return out;
}

}  // namespace holdfast::https_check
