#include "analysis/browser_border.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/workload_channels.h"

namespace holdfast::analysis {
namespace {

std::string port_reliance(const agreement::Workload& workload, const agreement::PublishedPort& port) {
  if (port.https && !port.https->is_report_only) {
    return fmt::format(
        "It rests on the parties' word that the DNS of {} leads only to port '{}' of workload '{}'. Anybody who "
        "controls these names can serve pages and receive data without the port.",
        fmt::join(port.https->hosts, ", "), port.name, workload.name);
  }
  return fmt::format(
      "Port '{}' of workload '{}' has no border in the browser, because {}. Its pages can send data to any site, so "
      "this rests on the operator's word.",
      port.name, workload.name, port.https ? "it is report-only: browsers block nothing" : "it lacks 'https'");
}

std::string other_sites_reliance(const std::string& port, bool is_isolated) {
  if (is_isolated) {
    return fmt::format(
        "It rests on the operator's word that {} does not use what isolation leaves open. A page's script or a "
        "malformed header can still set a cookie for a parent domain, which the other sites of that domain receive. "
        "Earlier cookies stay. Other sites can embed files that need no cookie, and images that a public style sheet "
        "names.",
        port);
  }
  return fmt::format(
      "It rests on the operator's word that {} gives nothing to unlisted sites, because it lacks 'isolated: true'. The "
      "operator's other sites can read a signed-in person's data by a cookie for a parent domain, CORS, a frame, a "
      "pop-up window, an embedded script or a WebSocket.",
      port);
}

std::string external_links_reliance(const agreement::Plan& plan, const std::string& port) {
  std::vector<std::uint32_t> lines(plan.prohibitions.size());
  std::ranges::transform(plan.prohibitions, lines.begin(), &agreement::Prohibition::line);
  return fmt::format(
      "It rests on the operator's word that the pages of {} put no data into links, because it has 'external-links'. "
      "A page can open or prefetch any site, in any country and without a click, with any data in the address. That "
      "site learns the visitor's address. No log entry counts this, and no suspension of a recipient, rule pack or "
      "prohibition{} stops it.",
      port, lines.empty() ? "" : fmt::format(" ({} {})", lines.size() == 1 ? "line" : "lines", fmt::join(lines, ", ")));
}

bool leads_to_host(const agreement::Plan& plan, const agreement::Channel& channel, const std::string& host) {
  if (const auto* origin = browser_origin_of(plan, channel)) return origin->origin == "https://" + host;
  if (channel.kind != agreement::Channel::Kind::destination) return false;
  const auto& destination = plan.workloads[channel.workload.value_or(0)].destinations[channel.endpoint];
  return destination.host == host && destination.port == 443;
}

}  // namespace

bool has_browser_border(const agreement::PublishedPort& port) { return port.https && !port.https->is_report_only; }

std::vector<std::string> ports_with_external_links(const agreement::Plan& plan) {
  std::vector<std::string> out;
  for (const agreement::Workload& workload : plan.workloads) {
    for (const agreement::PublishedPort& port : workload.ports) {
      if (port.https && port.https->has_external_links)
        out.push_back(fmt::format("port '{}' of workload '{}'", port.name, workload.name));
    }
  }
  return out;
}

std::vector<std::string> open_ways(const agreement::PublishedPort& port) {
  if (!port.https || port.https->is_report_only) {
    return {fmt::format("{}, so pages that it serves can send data to any country",
                        port.https ? "is report-only" : "lacks 'https'")};
  }
  const agreement::HttpsTerms& https = *port.https;
  std::vector<std::string> out;
  if (!https.is_isolated)
    out.emplace_back("lacks 'isolated', so it can let sites in any country read a signed-in person's data");
  if (https.has_external_links)
    out.emplace_back("has 'external-links', so its pages can send data to any country in a link's address");
  if (!https.app_redirects.empty())
    out.push_back(fmt::format("redirects to apps ({}), which can send data to any country",
                              fmt::join(https.app_redirects, ", ")));
  return out;
}

void add_browser_borders(const agreement::Workload& workload, std::vector<Assurance>& out) {
  for (const agreement::PublishedPort& port : workload.ports) {
    if (!port.https || port.https->is_report_only) continue;
    const auto& https = *port.https;
    std::vector<std::string> sites = https.hosts;
    for (const agreement::BrowserOrigin& each : https.origins) sites.push_back(each.origin);
    const std::string order =
        https.has_external_links
            ? fmt::format("confine scripts, images, frames, forms and requests to {}, in a Content-Security-Policy",
                          fmt::join(sites, ", "))
            : fmt::format("contact only {}, in a Content-Security-Policy and a Connection-Allowlist",
                          fmt::join(sites, ", "));
    out.push_back({true, fmt::format("Holdfast enforces that every response from port '{}' of workload '{}' tells "
                                     "browsers to {}.",
                                     port.name, workload.name, order)});
    if (!https.is_isolated) continue;
    out.push_back(
        {true, fmt::format("Holdfast enforces that port '{}' of workload '{}' is isolated. It limits the cookies in "
                           "its headers to one host, refuses CORS and WebSockets to unlisted sites, and tells browsers "
                           "to keep a signed-in person's pages and files from their frames, windows and scripts.",
                           port.name, workload.name)});
  }
}

void add_browser_limits(const agreement::Plan& plan, const agreement::Workload& workload, std::vector<Assurance>& out) {
  for (const agreement::PublishedPort& port : workload.ports) {
    out.push_back({false, port_reliance(workload, port)});
    if (!port.https) continue;
    const agreement::HttpsTerms& https = *port.https;
    const std::string name = fmt::format("port '{}' of workload '{}'", port.name, workload.name);
    if (!https.is_report_only) out.push_back({false, other_sites_reliance(name, https.is_isolated)});
    if (https.has_external_links) out.push_back({false, external_links_reliance(plan, name)});
    if (!https.app_redirects.empty()) {
      out.push_back({false, fmt::format("It rests on the operator's word that the apps to which {} may redirect ({}) "
                                        "pass nothing on. A redirect can carry any data, any app on the person's "
                                        "device can claim its target, and no log entry counts it.",
                                        name, fmt::join(https.app_redirects, ", "))});
    }
    for (const agreement::BrowserOrigin& each : https.origins) {
      out.push_back(
          {false, fmt::format("It relies on the parties' statement that {} operates {}, an origin of port '{}' of "
                              "workload '{}', and uses the data only for {}. It learns each visitor's address. "
                              "No byte limit applies, and no log entry counts what browsers send there.",
                              party_and_countries(plan, each.party), each.origin, port.name, workload.name, each.use)});
    }
  }
  if (std::ranges::none_of(workload.ports, has_browser_border)) return;
  out.push_back(
      {false,
       fmt::format("It rests on the operator's word that workload '{}' does not use the gaps of the border in the "
                   "browser. Browsers without Connection-Allowlist get only the Content-Security-Policy, which "
                   "does not stop navigation or WebRTC; in the others, links to unlisted sites break without "
                   "'external-links'. Phone apps get nothing. "
                   "Pages that are already open or cached keep their old list, and a listed origin can redirect "
                   "onwards. The operator can still connect as a user.",
                   workload.name)});
}

std::vector<agreement::Finding> find_hosts_of_others(const agreement::Plan& plan) {
  std::vector<agreement::Finding> out;
  for (const agreement::Workload& workload : plan.workloads) {
    for (const agreement::PublishedPort& port : workload.ports) {
      if (!port.https) continue;
      const agreement::HttpsTerms& https = *port.https;
      for (const std::string& host : https.hosts) {
        const auto other = std::ranges::find_if(plan.channels, [&](const agreement::Channel& each) {
          return leads_to_host(plan, each, host) && each.to != workload.party && each.to != plan.trustee();
        });
        if (other == plan.channels.end()) continue;
        out.push_back({"analysis.https.host", https.line, 1,
                       fmt::format("line {} gives the host {} to another party; move it from 'hosts' to 'origins', so "
                                   "that prohibitions and suspensions apply",
                                   other->line, host)});
      }
    }
  }
  return out;
}

std::string https_text(const agreement::PublishedPort& port) {
  if (!port.https) return {};
  const agreement::HttpsTerms& https = *port.https;
  const std::string_view mode = https.is_report_only ? " (report-only)" : https.is_isolated ? " (isolated)" : "";
  return fmt::format(", HTTPS for {}{}{}{}{}{}{}", fmt::join(https.hosts, ", "), mode,
                     https.has_external_links ? ", with links to any site" : "",
                     https.app_redirects.empty() ? "" : ", with redirects to ", fmt::join(https.app_redirects, ", "),
                     https.staff_paths.empty() ? "" : ", closed at ", fmt::join(https.staff_paths, ", "));
}

}  // namespace holdfast::analysis
