#include "analysis/assurances.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/channels.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

std::string party_and_countries(const Plan& plan, PartyIndex party) {
  return fmt::format("'{}' ({})", plan.parties[party].name, fmt::join(plan.parties[party].countries, ", "));
}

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
  out.push_back({true, fmt::format("Holdfast enforces that workload '{}' runs only a signed release, and that only its "
                                   "gateway can call the vault as '{}'.",
                                   workload.name, plan.parties[workload.party].name)});
  out.push_back(
      {true, fmt::format("Holdfast enforces that workload '{}' connects only to the vault{}{}.", workload.name,
                         destinations.empty() ? "" : " and to ", fmt::join(destinations, ", "))});
  out.push_back({true, fmt::format("Holdfast enforces that workload '{}' accepts {}{}.", workload.name,
                                   ports.empty() ? "no connections" : "connections only on ", fmt::join(ports, ", "))});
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
  for (const PublishedPort& port : workload.ports) out.push_back({false, port_assurance(plan, workload, port)});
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
}

}  // namespace

std::vector<Assurance> workload_assurances(const Plan& plan) {
  std::vector<Assurance> out;
  if (const auto& mirror = plan.mirrored_by) {
    out.push_back({false, fmt::format("{} {}.", party_and_countries(plan, mirror->party),
                                      describe(plan, Channel{Channel::Kind::mirror, mirror->party}))});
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
                 "times of its entries in the public log."});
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

std::string ranges_text(const PublishedPort& port) {
  return port.from.empty() ? "any address" : fmt::format("{}", fmt::join(port.from, ", "));
}

}  // namespace holdfast::analysis
