#include "agreement/sections/https.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "agreement/checks/browser_policy.h"
#include "agreement/sections/staff.h"
#include "agreement/syntax/terms.h"
#include "base/address.h"
#include "base/ascii.h"
#include "base/result.h"

namespace holdfast::agreement {
namespace {

/// Every response repeats these lists in its headers.
constexpr std::size_t kHostsMax = 16, kOriginsMax = 32, kAppRedirectsMax = 16;
constexpr std::string_view kScheme = "https://";

/// How to correct `name`; empty if it is a DNS name.
std::string_view advice_for_name(std::string_view name) {
  if (is_host_name(name)) return {};
  if (name.find('*') != std::string_view::npos)
    return "a wildcard covers sites that nobody has agreed to, so list each name";
  if (std::ranges::any_of(name, [](unsigned char c) { return c > 127; }))
    return "write an international name in its ASCII form (xn--…), which 'idn2 NAME' prints";
  if (name.ends_with('.')) return "omit the last dot";
  return "expected one DNS name of letters, digits, '-' and '.', such as app.example.com";
}

std::string_view advice_for_host(std::string_view host) {
  if (IpAddress::parse(host)) return "write a DNS name, such as localhost for a trial";
  if (host.find_first_of(":/") != std::string_view::npos) return "write only the name, without a scheme, port or path";
  return advice_for_name(host);
}

/// The origin as RFC 6454, 6.2 serialises it, or how to correct it.
std::expected<std::string, std::string_view> normalise_origin(std::string_view text) {
  using Advice = std::unexpected<std::string_view>;
  if (text.starts_with("wss://")) return Advice("write https://, which covers the site's WebSockets too");
  if (text.starts_with("http://") || text.starts_with("ws://"))
    return Advice("write https://, because anybody on the network could read an unencrypted request");
  if (!text.starts_with(kScheme)) return Advice("start it with https://, as in https://cdn.example.com");
  text.remove_prefix(kScheme.size());
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.find_first_of("/?#") != std::string_view::npos)
    return Advice("omit the path and query, because pages may contact the whole site");
  if (text.find('@') != std::string_view::npos) return Advice("omit the user name and password");
  if (text.starts_with('[')) return Advice("write a DNS name, because a browser's policy cannot name an IPv6 address");
  const std::string_view host = text.substr(0, text.find(':'));
  if (const auto advice = advice_for_name(host); !advice.empty() && !IpAddress::parse(host)) return Advice(advice);
  std::uint16_t port = 443;
  if (host.size() < text.size()) {
    const char* const last = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data() + host.size() + 1, last, port);
    if (error != std::errc() || end != last || port == 0) return Advice("expected one port from 1 to 65535");
  }
  return port == 443 ? fmt::format("{}{}", kScheme, host) : fmt::format("{}{}:{}", kScheme, host, port);
}

void read_hosts(const Node& node, HttpsTerms& out, Findings& findings) {
  if (node.items.size() > kHostsMax)
    return findings.add("agreement.term.many", node.at, fmt::format("at most {} hosts", kHostsMax));
  each_text(node, "host names such as [app.example.com]", true, findings, [&](const Node& item) {
    std::string host = ascii_lower(item.text);
    if (const std::string_view advice = advice_for_host(host); !advice.empty()) {
      findings.add("agreement.https.host", item.at,
                   fmt::format("{} is not a host name; {}", quoted(item.text), advice));
    } else if (std::ranges::count(out.hosts, host) > 0) {
      findings.add("agreement.term.repeated", item.at,
                   fmt::format("{} is already in this list", agreement::quoted(host)));
    } else {
      out.hosts.push_back(std::move(host));
    }
  });
}

void read_origin(const Node::Member& member, HttpsTerms& https, Draft& draft) {
  BrowserOrigin out;
  out.line = member.at.line;
  const Terms terms(member.value, "an origin", {"to", "use"}, draft.findings);
  if (const Node* node = terms.required("to", "the party behind this origin"))
    out.party = resolve_party(*node, draft).value_or(0);
  out.use = read_use(terms, draft);
  const auto origin = normalise_origin(ascii_lower(member.key));
  // The message omits the text, because a pasted URL can contain a key.
  if (!origin)
    return draft.findings.add("agreement.https.origin", member.at,
                              fmt::format("this is not an origin; {}", origin.error()));
  out.origin = *origin;
  if (const auto other = std::ranges::find(https.origins, out.origin, &BrowserOrigin::origin);
      other != https.origins.end()) {
    draft.findings.add("agreement.term.repeated", member.at,
                       fmt::format("line {} already lists {}", other->line, out.origin));
  } else if (std::ranges::count(https.hosts, out.origin.substr(kScheme.size())) > 0) {
    draft.findings.add(
        "agreement.https.origin", member.at,
        "pages may always contact the port's own hosts; remove this name from 'origins' or from 'hosts'");
  }
  https.origins.push_back(std::move(out));
}

void read_origins(const Node& node, HttpsTerms& out, Draft& draft) {
  if (node.kind != Node::Kind::map) {
    return draft.findings.add("agreement.term.type", node.at,
                              "expected each origin with its party, as in 'https://cdn.example.com: {to: cdn, use: "
                              "essential.service}'; omit 'origins' to allow none");
  }
  if (node.members.size() > kOriginsMax)
    return draft.findings.add("agreement.term.many", node.at, fmt::format("at most {} origins", kOriginsMax));
  for (const Node::Member& member : node.members) read_origin(member, out, draft);
}

std::string_view advice_for_app_redirect(std::string_view target) {
  if (target.starts_with("https:")) return "list a web site under 'origins', with its party";
  if (target.starts_with("http:") || target.starts_with("localhost") || target.starts_with("127."))
    return "write 'loopback', which covers http://127.0.0.1, http://[::1] and http://localhost with any port";
  if (!target.ends_with("://")) return "write only the app's scheme, such as app.shop://, or 'loopback'";
  return "expected the app's own scheme of letters, digits, '+', '-' and '.', and not one that opens web pages";
}

void read_app_redirects(const Node& node, HttpsTerms& out, Findings& findings) {
  if (node.items.size() > kAppRedirectsMax)
    return findings.add("agreement.term.many", node.at, fmt::format("at most {} redirect targets", kAppRedirectsMax));
  each_text(node, "redirect targets such as [app.shop://, loopback]", true, findings, [&](const Node& item) {
    std::string target = ascii_lower(item.text);
    while (target.ends_with(':') || target.ends_with(":/")) target += '/';
    if (!is_app_redirect(target)) {
      findings.add("agreement.https.redirect", item.at,
                   fmt::format("this is not a redirect target; {}", advice_for_app_redirect(target)));
    } else if (std::ranges::count(out.app_redirects, target) > 0) {
      findings.add("agreement.term.repeated", item.at,
                   fmt::format("{} is already in this list", agreement::quoted(target)));
    } else {
      out.app_redirects.push_back(std::move(target));
    }
  });
  std::ranges::sort(out.app_redirects);
}

}  // namespace

HttpsTerms read_https(const Node::Member& term, Draft& draft) {
  HttpsTerms out;
  out.line = term.at.line;
  const Terms terms(term.value, "an HTTPS port",
                    {"hosts", "origins", "report-only", "isolated", "external-links", "app-redirects", "staff-paths"},
                    draft.findings);
  if (const Node* node = terms.required("hosts", "the names that browsers use for it, such as [app.example.com]"))
    read_hosts(*node, out, draft.findings);
  if (const Node* node = terms.optional("origins")) read_origins(*node, out, draft);
  if (const Node* node = terms.optional("app-redirects")) read_app_redirects(*node, out, draft.findings);
  if (const Node* node = terms.optional("staff-paths")) read_staff_paths(*node, out, draft.findings);
  if (const Node* node = terms.optional("isolated"))
    out.is_isolated = boolean_of(*node, "agreement.term.type", draft.findings);
  if (const Node* node = terms.optional("external-links"))
    out.has_external_links = boolean_of(*node, "agreement.term.type", draft.findings);
  if (const Node* node = terms.optional("report-only"))
    out.is_report_only = boolean_of(*node, "agreement.term.type", draft.findings);
  return out;
}

}  // namespace holdfast::agreement
