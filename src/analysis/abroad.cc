#include "analysis/abroad.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/channels.h"
#include "agreement/checks/decisions.h"
#include "agreement/checks/spread.h"
#include "analysis/browser_border.h"

namespace holdfast::analysis {
namespace {

Exposure::Names onward_countries(const agreement::Plan& plan, const agreement::Spread& spread,
                                 agreement::PartyIndex from) {
  Exposure::Names out;
  for (const agreement::PartyIndex to : spread.from(from)) {
    for (const std::string& country : plan.parties[to].countries) {
      if (!plan.is_home(country) && std::ranges::count(plan.parties[from].countries, country) == 0) out.insert(country);
    }
  }
  return out;
}

}  // namespace

bool has_uncounted_administrators(const agreement::Workload& workload) {
  return !workload.staff && std::ranges::any_of(workload.ports, &agreement::PublishedPort::is_for_subjects);
}

void Exposure::add(const agreement::Plan& plan) {
  using Kind = agreement::Channel::Kind;
  const agreement::Spread spread(plan.parties);
  std::vector<Names> further(plan.parties.size());
  for (std::size_t i = 0; i < further.size(); ++i) {
    further[i] = onward_countries(plan, spread, static_cast<agreement::PartyIndex>(i));
    if (!further[i].empty()) onward[plan.parties[i].name].insert(further[i].begin(), further[i].end());
  }
  for (const agreement::Channel& channel : plan.channels) {
    if (channel.kind == Kind::file_link && channel.flow) linking_flows.insert(plan.flows[*channel.flow].name);
    if (!channel.to) continue;
    const agreement::PartyIndex to = *channel.to;
    const agreement::Party& party = plan.parties[to];
    if (!plan.is_abroad(to) && further[to].empty()) continue;
    Names foreign = further[to];
    for (const std::string& country : party.countries) {
      if (!plan.is_home(country)) foreign.insert(country);
    }
    if (agreement::is_logged_per_subject(channel.kind)) {
      release_countries.merge(foreign);
      continue;
    }
    const bool is_lesser = std::ranges::count(kLesserChannels, to_string(channel.kind)) > 0;
    if (!is_lesser) standing_countries[{party.name, to_string(channel.kind)}].merge(foreign);
    Names& list = channel.kind == Kind::custody && plan.is_abroad(to) ? custodians : is_lesser ? lesser : standing;
    list.insert(fmt::format("{} ({}{}{}) {}", party.name, fmt::join(party.countries, ", "),
                            further[to].empty() ? "" : "; may pass data on to ", fmt::join(further[to], ", "),
                            describe(plan, channel)));
  }
  for (const agreement::Waiver& waiver : plan.waivers) waivers.insert(describe(waiver));
  for (const agreement::Workload& workload : plan.workloads) {
    if (has_uncounted_administrators(workload))
      administered[workload.name] = std::max(administered[workload.name], plan.version);
    for (const agreement::PublishedPort& port : workload.ports) {
      for (const std::string& way : open_ways(port))
        standing.insert(fmt::format("port '{}' of workload '{}' {}", port.name, workload.name, way));
    }
  }
}

}  // namespace holdfast::analysis
