#include "agreement/checks/shares.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/workload_channels.h"
#include "agreement/party_names.h"

namespace holdfast::agreement {

Shares shares_reaching(const Plan& plan, const Spread& spread, const std::function<bool(PartyIndex)>& is_target) {
  if (!plan.escrow) return {};
  const Escrow& escrow = *plan.escrow;
  std::vector<PartyIndex> targets;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    if (const auto party = static_cast<PartyIndex>(i); is_target(party)) targets.push_back(party);
  }
  const std::vector<bool> upstream = upstream_parties(plan, spread, std::move(targets));
  Shares out{escrow.keyholders};
  std::erase_if(out.holders, [&](PartyIndex holder) { return !upstream[holder]; });
  out.can_open = out.holders.size() >= escrow.threshold;
  return out;
}

std::string describe_shares(const Plan& plan, const Shares& shares) {
  return fmt::format("the shares of {} reach the escrow's threshold of {}", quoted_parties(plan, shares.holders),
                     plan.escrow ? plan.escrow->threshold : 0);
}

std::string describe_keyholders(const Plan& plan) {
  if (!plan.escrow) return "nobody";
  return fmt::format("any {} of {}", plan.escrow->threshold, quoted_parties(plan, plan.escrow->keyholders));
}

std::string quoted_parties(const Plan& plan, const std::vector<PartyIndex>& parties) {
  std::vector<std::string> names = names_of(plan, parties);
  std::ranges::sort(names);
  return fmt::format("'{}'", fmt::join(names, "', '"));
}

}  // namespace holdfast::agreement
