#include "succession/next_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>

#include "base/plain.h"
#include "workdir/workdir.h"

namespace holdfast::succession {
namespace {

std::string gateway_command(const Site& site, const agreement::Workload& workload) {
  const std::string options = run_options(site, workload),
                    values = workload.is_kubernetes ? "with your cluster's values, " : "";
  return site.has_units ? fmt::format("sudo holdfast workload run {} --service {}  # {}once the server is ready",
                                      workload.name, options, values)
                        : fmt::format("sudo holdfast workload run {} {}  # {}once the server is ready; keeps running",
                                      workload.name, options, values);
}

}  // namespace

std::string run_options(const Site& site, const agreement::Workload& workload) {
  std::vector<std::string> words{"--dir", site.dir, "--as", "gateway-" + site.plan->parties[workload.party].name};
  for (const auto& [name, endpoint] : port_addresses(site, workload))
    words.insert(words.end(), {"--publish", name + "=" + listen_text(endpoint)});
  for (const workload::CertificateFiles& each : site.certificates) {
    if (!https_hosts(workload).empty())
      words.insert(words.end(), {"--https-cert", each.chain, "--https-key", each.key});
  }
  words.insert(words.end(), site.other_options.begin(), site.other_options.end());
  if (workload.is_kubernetes && !std::ranges::contains(words, "--kubeconfig"))
    words.insert(words.end(), {"--kubeconfig", "FILE", "--network", "NAMESPACE", "--registry", "ADDRESS:PORT"});
  for (std::string& word : words) word = shell_word(word);
  return fmt::format("{}", fmt::join(words, " "));
}

std::string options_line(const std::string& options) {
  std::string out = "OPTIONS=\"";
  for (const char each : options) {
    if (each == '"' || each == '\\') out += '\\';
    out += each;
  }
  return out + '"';
}

std::vector<OldCaller> find_old_callers(const agreement::Plan& plan) {
  std::vector<OldCaller> out;
  const auto add = [&](const char* kind, const std::string& remedy, const auto& applies) {
    OldCaller caller{kind, {}, "holdfast enrol FILE --successor" + remedy};
    for (std::size_t index = 0; index < plan.parties.size(); ++index) {
      const auto party = static_cast<agreement::PartyIndex>(index);
      if (party != plan.trustee() && plan.workload_of(party) == nullptr && applies(party))
        caller.parties.push_back(plan.parties[index].name);
    }
    if (!caller.parties.empty()) out.push_back(std::move(caller));
  };
  add("party", "", [](auto) { return true; });
  add("watcher", " --dir /var/lib/holdfast-watch/profile, and restart holdfast-watch", [&](auto party) {
    return plan.parties[party].role == agreement::Role::overseer || std::ranges::count(plan.auditors, party) > 0;
  });
  add("escrow", " --dir /var/lib/holdfast-escrow/profile; the timer then follows",
      [&](auto party) { return plan.escrow && std::ranges::count(plan.escrow->keyholders, party) > 0; });
  add("mirror", " --dir /var/lib/holdfast-mirror/profile, and restart holdfast-mirror",
      [&](auto party) { return plan.mirrored_by && plan.mirrored_by->party == party; });
  return out;
}

std::vector<std::string> start_commands(const Site& site) {
  std::vector<std::string> out;
  for (const agreement::Workload& each : site.plan->workloads) {
    const std::string& party = site.plan->parties[each.party].name;
    if (site.has_units || ::access(WorkDir(site.dir).client_certificate("gateway-" + party).c_str(), F_OK) == 0)
      continue;
    out.push_back(fmt::format("holdfast key certificate --gateway {} --dir {}", party, shell_word(site.dir)));
  }
  out.push_back(site.has_units ? "sudo systemctl enable --now holdfast"
                               : "holdfast serve --dir " + shell_word(site.dir) + "  # keeps running");
  if (site.is_recovery) out.emplace_back("# Finish 'After a restore' in operate/backup.md before you let anybody in.");
  for (const agreement::Workload& each : site.plan->workloads) out.push_back(gateway_command(site, each));
  return out;
}

}  // namespace holdfast::succession
