#include "succession/site.h"

#include <fmt/format.h>
#include <unistd.h>

#include <set>

#include "base/json_access.h"
#include "base/json_strict.h"
#include "workdir/workdir.h"

namespace holdfast::succession {

std::vector<workload::CertificateFiles> Site::certificates_of(const agreement::Workload& workload) const {
  if (!certificates.empty()) return certificates;
  const std::string own = folder_of(workload) + "/https/",
                    base = WorkDir(dir).public_certificate("site-" + workload.name);
  const bool is_managed = has_units || ::access(WorkDir(dir).acme_settings().c_str(), F_OK) == 0;
  if (is_managed && ::access((own + "fullchain.pem").c_str(), F_OK) != 0) return {{base + ".crt", base + ".key"}};
  return {{own + "fullchain.pem", own + "privkey.pem"}};
}

std::optional<OldConsole> ask_old_console(const ClientOptions& predecessor) {
  auto client = Client::create(predecessor);
  if (!client) return std::nullopt;
  const auto response = client->call("GET", "/console-api/session");
  if (!response) return std::nullopt;
  const boost::json::value session = parse_shallow_json(response->body).value_or(nullptr);
  const boost::json::value* const sign_in = JsonObjectRef(session).find("sign-in");
  if (sign_in == nullptr) return std::nullopt;
  return OldConsole{json_text(sign_in, "url"), json_text(json_member(sign_in, "oidc"), "name")};
}

std::map<std::string, server::Endpoint> port_addresses(const Site& site, const agreement::Workload& workload) {
  constexpr std::uint16_t kHttp = 80, kHttps = 443;
  std::set<std::uint16_t> taken;
  for (const auto& [name, endpoint] : site.published) taken.insert(endpoint.port);
  // On port 80, a workload could obtain a certificate of its own for an agreed host.
  if (std::ranges::any_of(site.plan->workloads, [](const auto& each) { return !https_hosts(each).empty(); }))
    taken.insert(kHttp);
  std::map<std::string, server::Endpoint> out;
  for (const agreement::Workload& each : site.plan->workloads) {
    for (const agreement::PublishedPort& port : each.ports) {
      const auto given = site.published.find(port.name);
      const bool is_given = given != site.published.end();
      const server::Endpoint endpoint =
          is_given ? given->second : server::Endpoint{"0.0.0.0", port.https ? kHttps : port.port};
      // A port for a party or for staff may rely on a private network, so it is never opened to all by default.
      const bool is_placed = is_given || (port.is_for_subjects() && taken.insert(endpoint.port).second);
      if (is_placed && each.name == workload.name) out[port.name] = endpoint;
    }
  }
  return out;
}

std::vector<std::string> https_hosts(const agreement::Workload& workload) {
  std::set<std::string> hosts;
  for (const agreement::PublishedPort& port : workload.ports) {
    if (port.https) hosts.insert(port.https->hosts.begin(), port.https->hosts.end());
  }
  return {hosts.begin(), hosts.end()};
}

std::string listen_text(const server::Endpoint& endpoint) {
  const bool is_v6 = endpoint.host.find(':') != std::string::npos;
  return fmt::format("{}:{}", is_v6 ? "[" + endpoint.host + "]" : endpoint.host, endpoint.port);
}

}  // namespace holdfast::succession
