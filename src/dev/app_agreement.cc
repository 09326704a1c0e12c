#include "dev/app_agreement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>

#include "agreement/drafted_terms.h"
#include "base/address.h"
#include "importer/draft/amendment.h"
#include "importer/draft/document.h"

namespace holdfast::dev {
namespace {

constexpr const char* kDraftedAgreement =
    R"yaml(# Drafted from a Compose file. Before production, fill in each "", and replace a host that ends in .localhost.
holdfast: 1
agreement: {name}
version: 1
subjects:
  country: {country}
{region}
parties:
{parties}
auditors: [{overseer}]

workloads:
  {name}:
    runs-as: app
{destinations}    dns: answer-all
    collects: [user]
    snapshots: {{every: 1h, keep: 7d, keep-last: true, test-every: 1d}}
    # Who may read what a release changes in the images' files, by ticket.
    code: {{to: [{overseer}], approved-by: trustee, for-at-most: 8h}}
    # An operator in the subjects' country should learn whether a release starts, and read the app's output by ticket.
    # Both can carry personal data, so decide on them for an operator abroad.
    # release-status: operator
    # logs: {{to: [{company}], use: essential.service, approved-by: trustee, for-at-most: 4h}}
    # Who administers the app, by ticket. The mirror's draft fills it in if it can grant the rights.
    # Otherwise give staff a port of their own, or waive the term; see move-in/staff.md.
    staff: ""
    ports:
      web:
        port: {port}
        to: subjects
        limit: 1GiB per address and hour
        https:
          hosts: [{host}]
          isolated: true
          # Links to other sites work only with the next line. Pages can then send any data there, in a link's address.
          # external-links: true

changes:
  agreement: {{signed-by: [operator, trustee, overseer]}}
  workload:  {{signed-by: [operator, overseer]}}
  suspend:   {{signed-by: overseer}}
{succession})yaml";

const agreement::PublishedPort* site_port_of(const agreement::Workload& workload) {
  const auto found =
      std::ranges::find_if(workload.ports, [](const auto& each) { return each.https && each.is_for_subjects(); });
  return found == workload.ports.end() ? nullptr : &*found;
}

bool is_in_hosts_file(const std::string& host, const std::string& text) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    std::string address;
    words >> address;
    for (std::string name; words >> name;) {
      if (name == host && is_loopback(address)) return true;
    }
  }
  return false;
}

/// Subdomains and mail addresses stay.
bool replace_whole_host(std::string& text, const std::string& host, const std::string& local) {
  const auto is_part = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '@';
  };
  bool has_changed = false;
  for (std::size_t at = text.find(host); at != std::string::npos; at = text.find(host, at + 1)) {
    if ((at > 0 && is_part(text[at - 1])) || is_part(text[at + host.size()])) continue;
    text.replace(at, host.size(), local);
    has_changed = true;
  }
  return has_changed;
}

}  // namespace

std::string draft_app_agreement(const std::string& name, std::uint64_t port, const AppAnswers& answers) {
  using importer::draft::country_code;
  std::string parties, destinations, succession(agreement::kDraftedSuccession);
  const auto add_party = [&parties](const AppAnswers::Party& party, std::string_view role,
                                    const std::string& more = "") {
    parties +=
        fmt::format("  {:10} {{role: {}, country: {}{}}}\n", party.name + ":", role, country_code(party.country), more);
  };
  add_party(answers.company, "operator");
  add_party(answers.trustee, "trustee");
  add_party(answers.overseer, "overseer");
  add_party({"app", answers.trustee.country}, "recipient", ", operated-by: " + answers.trustee.name);
  if (!answers.relay_host.empty()) {
    add_party(answers.mailer, "recipient");
    destinations = fmt::format(
        "    destinations:\n      mail: {{host: {}, port: {}, protocol: {}, party: {}, use: essential.service, limit: "
        "10MiB per day}}\n",
        answers.relay_host, answers.relay_port, answers.relay_port == 465 ? "tls" : "smtp", answers.mailer.name);
  }
  if (answers.has_escrow) succession.erase(succession.rfind("# escrow:"), 2);
  return fmt::format(kDraftedAgreement, fmt::arg("name", name), fmt::arg("port", port),
                     fmt::arg("country", country_code(answers.country)),
                     fmt::arg("region", importer::draft::is_in_eea(answers.country) ? "  region: EEA\n" : ""),
                     fmt::arg("parties", parties), fmt::arg("company", answers.company.name),
                     fmt::arg("overseer", answers.overseer.name), fmt::arg("destinations", destinations),
                     fmt::arg("host", answers.host.empty() ? name + ".localhost" : answers.host),
                     fmt::arg("succession", succession));
}

std::string with_local_hosts(std::string document, const agreement::Plan& plan) {
  const auto is_local = [](const std::string& host) { return host.ends_with("localhost"); };
  for (const agreement::Workload& workload : plan.workloads) {
    const agreement::PublishedPort* const port = site_port_of(workload);
    if (!port || !port->https || std::ranges::any_of(port->https->hosts, is_local)) continue;
    document =
        importer::draft::with_first_host(std::move(document), workload.name, port->name, workload.name + ".localhost");
  }
  return document;
}

std::string use_local_host(sealed::WorkloadSpec& spec, const agreement::Workload& declared,
                           const std::string& hosts_file) {
  const agreement::PublishedPort* const port = site_port_of(declared);
  const std::string local = declared.name + ".localhost";
  if (!port || !port->https || port->https->hosts.size() < 2 || port->https->hosts[0] != local) return "";
  const std::string& host = port->https->hosts[1];
  if (host.ends_with("localhost") || is_in_hosts_file(host, hosts_file) ||
      std::ranges::contains(declared.destinations, host, &agreement::Destination::host))
    return "";
  std::set<std::string> changed;
  for (sealed::ContainerSpec& container : spec.containers) {
    for (auto& [name, value] : container.environment) {
      if (replace_whole_host(value, host, local)) changed.insert(name);
    }
  }
  return changed.empty() ? "" : fmt::format("only here, {} stands for {} in {}", local, host, fmt::join(changed, ", "));
}

}  // namespace holdfast::dev
