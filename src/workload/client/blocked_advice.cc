#include "workload/client/blocked_advice.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/browser_policy.h"
#include "base/address.h"
#include "base/ascii.h"

namespace holdfast::workload {
namespace {

std::string_view usual_protocol(std::string_view port) {
  if (port == "25" || port == "587" || port == "2525") return "smtp";
  return port == "443" || port == "465" || port == "8443" || port == "993" ? "tls" : "tcp";
}

std::string host_of_authority(std::string_view authority) {
  if (authority.starts_with('[')) return std::string(authority.substr(1, authority.find(']') - 1));
  return std::string(authority.substr(0, authority.rfind(':')));
}

std::optional<BlockedAdvice> advise_on_connection(std::string_view attempt, const agreement::Workload& workload) {
  const std::string_view target = attempt.substr(4);
  if (std::ranges::count(workload.destinations, target, &agreement::Destination::address) > 0) return std::nullopt;
  const std::string host = host_of_authority(target);
  if (!is_host_name(host) && !IpAddress::parse(host)) return BlockedAdvice{.note = "no container has this name"};
  const auto serves = [&](const auto& port) { return port.https && std::ranges::count(port.https->hosts, host) > 0; };
  if (std::ranges::any_of(workload.ports, serves))
    return BlockedAdvice{.note = "the app calls its own address; have it use port 443, or its container's name"};
  std::string name(target.substr(target.size() - std::min<std::size_t>(target.size(), 48)));
  for (char& each : name) each = std::isalnum(static_cast<unsigned char>(each)) != 0 ? each : '-';
  if (name.front() < 'a') name.insert(0, "to-");
  return BlockedAdvice{fmt::format("workloads.{}.destinations", workload.name),
                       fmt::format("{}: {}", name, destination_terms(attempt)),
                       host.find_first_of(".:") == std::string::npos ? "no container has this name" : ""};
}

std::optional<BlockedAdvice> advise_on_origin(const std::string& target, const agreement::HttpsTerms& https,
                                              const std::string& term) {
  const std::size_t separator = target.find("://");
  if (separator == std::string::npos) return std::nullopt;
  const std::string scheme = target.substr(0, separator);
  const bool is_plain = scheme == "http" || scheme == "ws";
  if (!is_plain && !scheme.empty() && scheme != "https" && scheme != "wss") {
    if (!agreement::is_app_redirect(scheme + "://") || scheme.ends_with("-extension")) return std::nullopt;
    return BlockedAdvice{term + ".app-redirects", fmt::format("- {}://", scheme)};
  }
  std::string authority = target.substr(separator + 3);
  if (authority.ends_with(is_plain ? ":80" : ":443")) authority.erase(authority.rfind(':'));
  const std::string host = host_of_authority(authority), origin = "https://" + authority;
  if (std::ranges::count(https.origins, origin, &agreement::BrowserOrigin::origin) > 0) {
    if (!is_plain) return std::nullopt;
    return BlockedAdvice{.note = "the origin is agreed, but the app must use https://"};
  }
  if (std::ranges::count(https.hosts, host) > 0 || host.find('.') == std::string::npos || host == "127.0.0.1")
    return BlockedAdvice{.note = "the app seems to mean itself; set its public URL to the port's HTTPS address"};
  if (!is_host_name(host) && !IpAddress::parse(host)) return BlockedAdvice{.note = "this is not a valid host name"};
  return BlockedAdvice{term + ".origins", origin + ": {to: PARTY, use: USE}",
                       is_plain ? "the app must also change to https://" : ""};
}

}  // namespace

std::string destination_terms(std::string_view attempt) {
  const std::size_t colon = attempt.rfind(':');
  if (!attempt.starts_with("tcp ") || colon == std::string_view::npos) return {};
  const std::string_view port = attempt.substr(colon + 1);
  return fmt::format(R"({{host: "{}", port: {}, protocol: {}, party: PARTY, use: USE, limit: 10MiB per day}})",
                     host_of_authority(attempt.substr(4)), port, usual_protocol(port));
}

std::string_view explain_attempt(std::string_view attempt) {
  static constexpr std::pair<std::string_view, std::string_view> kMeanings[] = {
      {"dns", "the name is not agreed; one request often makes two lookups, for IPv4 and IPv6"},
      {"tcp", "connected to an address that is not agreed"},
      {"udp", "sent a datagram; only TCP can be agreed"},
      {"server-name", "asked an agreed server for another site"},
      {"not-tls", "did not use TLS, which the agreement requires"},
      {"redirect",
       "the app redirected to a target that is not under 'origins' or 'app-redirects'; a link needs 'external-links'"},
      {"limit", "the byte limit was used up"},
      {"closed", "a connection arrived while it was suspended, expired or without contact to the server"},
      {"range", "a client outside the agreed address ranges"},
      {"address", "the trustee has not allowed this address (--allow-address)"},
      {"unresolved", "the agreed name has no address"},
      {"unreachable", "the agreed server did not accept the connection"}};
  for (const auto& [word, meaning] : kMeanings) {
    if (attempt.substr(0, attempt.find(' ')) == word) return meaning;
  }
  return "";
}

std::optional<BlockedAdvice> advise_on_blocked(std::string_view attempt, const agreement::Workload& workload) {
  if (!destination_terms(attempt).empty()) return advise_on_connection(attempt, workload);
  // The gateway says why it closes something, and a redirect also comes as an origin.
  if (attempt.starts_with("closed ") || attempt.starts_with("redirect ")) return std::nullopt;
  if (attempt.starts_with("dns "))
    return BlockedAdvice{"workloads." + workload.name, "dns: answer-all", "the name did not resolve"};
  if (!attempt.starts_with("origin ")) return BlockedAdvice{.note = std::string(explain_attempt(attempt))};
  attempt.remove_prefix(attempt.find(' ') + 1);
  for (const agreement::PublishedPort& port : workload.ports) {
    if (!port.https || !attempt.ends_with(" at " + port.name)) continue;
    return advise_on_origin(ascii_lower(std::string(attempt.substr(0, attempt.find(' ')))), *port.https,
                            fmt::format("workloads.{}.ports.{}.https", workload.name, port.name));
  }
  return std::nullopt;
}

}  // namespace holdfast::workload
