#include "analysis/assurances.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/channels.h"
#include "agreement/party_names.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/span.h"
#include "analysis/browser_border.h"
#include "analysis/staff_assurances.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

void add_enforced(const Plan& plan, const Workload& workload, std::vector<Assurance>& out) {
  std::vector<std::string> destinations, ports;
  destinations.reserve(workload.destinations.size());
  for (const Destination& each : workload.destinations) {
    destinations.push_back(fmt::format("'{}' ({}, at most {})", each.name, each.address(), each.limit.text));
  }
  ports.reserve(workload.ports.size());
  for (const PublishedPort& each : workload.ports) {
    ports.push_back(fmt::format("'{}' (port {}, from {}, at most {} on each machine)", each.name, each.port,
                                ranges_text(each), each.limit.text));
  }
  // Holdfast builds the sandbox under runc. Of a cluster, it controls only the deployer and the gateway.
  const auto add = [&](std::string_view part, const std::string& claim) {
    out.push_back({true, fmt::format("Holdfast enforces that {}workload '{}' {}.", workload.is_kubernetes ? part : "",
                                     workload.name, claim)});
  };
  add("the deployer of ", fmt::format("{} only a signed release, and that only its gateway can call the vault as '{}'. "
                                      "The trustee can run other commands with 'workload exec', which logs each",
                                      workload.is_kubernetes ? "applies" : "runs", plan.parties[workload.party].name));
  add("the gateway of ", fmt::format("connects only to the vault{}{}", destinations.empty() ? "" : " and to ",
                                     fmt::join(destinations, ", ")));
  add("the gateway of ",
      fmt::format("accepts {}{}", ports.empty() ? "no connections" : "connections only on ", fmt::join(ports, ", ")));
  add_browser_borders(workload, out);
  add_staff_guarantees(plan, workload, out);
  if (!workload.logs) return;
  out.push_back(
      {true, fmt::format("Holdfast enforces that the output of workload '{}' goes only to the trustee, and to "
                         "'{}' under a ticket {}. It logs each read that it serves.",
                         workload.name, fmt::join(names_of(plan, workload.logs->readers), "', '"),
                         approval_text(plan, *workload.logs))});
}

void add_cluster_limits(const Workload& workload, std::vector<Assurance>& out) {
  out.push_back(
      {false, fmt::format("The absence of a second route into or out of the cluster of workload '{}' rests on "
                          "the trustee, which builds its network. 'holdfast doctor' tests one listener at "
                          "one moment.",
                          workload.name)});
  out.push_back(
      {false, fmt::format("It rests on the trustee's word that nobody else has credentials for the cluster of "
                          "workload '{}', and that only the deployer changes it. Access with kubectl or on a "
                          "node is not logged.",
                          workload.name)});
  out.push_back(
      {false, fmt::format("It rests on the trustee's word that the deployer of workload '{}' keeps running. "
                          "Pods of earlier releases run until a rollout succeeds, and the log does not record "
                          "when they end.",
                          workload.name)});
}

void add_status_limit(const Workload& workload, std::vector<Assurance>& out) {
  out.push_back(
      {false, fmt::format("It rests on the operator's word that workload '{}' does not signal data through the "
                          "status words of its rollouts, which the operator sees. Prohibitions do not count "
                          "this channel.",
                          workload.name)});
}

std::string port_assurance(const Plan& plan, const Workload& workload, const PublishedPort& port) {
  if (!port.party) {
    return fmt::format(
        "It rests on the operator's word that port '{}' of workload '{}' serves only subjects. Holdfast limits the "
        "bytes, but does not check who connects or what a response contains.",
        port.name, workload.name);
  }
  return fmt::format("It rests on the parties' word that only {} connects to port '{}' of workload '{}'. {}",
                     party_and_countries(plan, *port.party), port.name, workload.name,
                     port.from.empty() ? "Holdfast accepts any address." : "Holdfast checks only the address.");
}

void add_declared(const Plan& plan, const Workload& workload, std::vector<Assurance>& out) {
  if (workload.is_kubernetes) add_cluster_limits(workload, out);
  if (workload.has_release_status) add_status_limit(workload, out);
  for (const PublishedPort& port : workload.ports) {
    if (!port.is_staff) out.push_back({false, port_assurance(plan, workload, port)});
  }
  add_staff_limits(plan, workload, out);
  add_browser_limits(plan, workload, out);
  if (narrows_collection(plan, workload)) {
    out.push_back(
        {false, fmt::format("It rests on the operator's word that workload '{}' collects {}{} from its "
                            "users. Holdfast does not read what they send.",
                            workload.name, workload.collects.empty() ? "" : "only ", collected_text(plan, workload))});
  }
  for (const Destination& each : workload.destinations) {
    out.push_back({false, fmt::format("It relies on the parties' statement that {} operates {}, destination '{}' of "
                                      "workload '{}', and uses the data only for {}. Holdfast cannot see who reads it "
                                      "there.",
                                      party_and_countries(plan, each.party), each.address(), each.name, workload.name,
                                      each.use)});
  }
  if (!workload.logs) return;
  for (const PartyIndex reader : workload.logs->readers) {
    out.push_back({false, fmt::format("It rests on the word of {} that only the engineer whom a ticket names reads the "
                                      "output of workload '{}', and only for {}. Holdfast checks only the party's "
                                      "certificate.",
                                      party_and_countries(plan, reader), workload.name, workload.logs->use)});
  }
}

}  // namespace

std::vector<Assurance> workload_assurances(const Plan& plan) {
  std::vector<Assurance> out;
  if (const auto& mirror = plan.mirrored_by) {
    out.push_back({false, fmt::format("{} {}.", party_and_countries(plan, mirror->party),
                                      describe(plan, Channel{Channel::Kind::mirror, mirror->party}))});
  }
  if (plan.mail_sign_in) {
    out.push_back(
        {false, fmt::format("Anyone who sets a person's address, or carries or reads their mail, can sign in as "
                            "that person: {}, and the person's mail provider in any country.{}",
                            fmt::join(names_of(plan, parties_with_codes(plan)), ", "),
                            plan.version > 1 ? " Addresses that were set under earlier versions count too." : "")});
  }
  if (plan.workloads.empty()) return out;
  for (const Workload& workload : plan.workloads) add_enforced(plan, workload, out);
  for (const Workload& workload : plan.workloads) add_declared(plan, workload, out);
  for (std::size_t party = 0; party < plan.parties.size(); ++party) {
    if (auto assurance = operation_assurance(plan, static_cast<PartyIndex>(party)))
      out.push_back(*std::move(assurance));
  }
  out.push_back({false,
                 "It rests on the operator's word that a workload does not signal data through the number, order and "
                 "times of its entries in the public log, or through the results of its tests and rehearsals."});
  if (plan.version > 1) {
    out.push_back({false,
                   "It rests on the trustee's word that a workload's volumes keep no data from earlier versions of the "
                   "agreement that this version would not give it."});
  }
  out.push_back({false, fmt::format("It rests on the word of the trustee, {}, that it runs workloads only under "
                                    "Holdfast, on machines that it controls. A workload shares their kernel.",
                                    party_and_countries(plan, plan.trustee()))});
  return out;
}

std::optional<Assurance> operation_assurance(const Plan& plan, PartyIndex party) {
  const Party& operated = plan.parties[party];
  if (!operated.operated_by || plan.workload_of(party) != nullptr) return std::nullopt;
  return Assurance{false, fmt::format("It rests on the parties' word that '{}' is operated by '{}' ('operated-by', "
                                      "line {}) and passes data on only as declared. Holdfast does not confine it.",
                                      operated.name, plan.parties[*operated.operated_by].name, operated.line)};
}

bool narrows_collection(const Plan& plan, const Workload& workload) {
  return std::ranges::none_of(workload.collects,
                              [&](FieldIndex each) { return plan.collected[each].category == "user"; });
}

std::string collected_text(const Plan& plan, const Workload& workload) {
  std::string out;
  for (const FieldIndex each : workload.collects) out += (out.empty() ? "" : ", ") + plan.collected[each].category;
  return out.empty() ? "nothing" : out;
}

std::string approval_text(const Plan& plan, const LogAccess& logs) {
  return fmt::format("approved by '{}' for at most {}", plan.parties[logs.request.approver].name,
                     span_text(logs.request.at_most));
}

std::string party_and_countries(const Plan& plan, PartyIndex party) {
  return fmt::format("'{}' ({})", plan.parties[party].name, fmt::join(plan.parties[party].countries, ", "));
}

std::string ranges_text(const PublishedPort& port) {
  return port.from.empty() ? "any address" : fmt::format("{}", fmt::join(port.from, ", "));
}

}  // namespace holdfast::analysis
