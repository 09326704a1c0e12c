// An escrow channel discloses records only to those whom enough shares reach, so its recipients are judged together.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agreement/checks/spread.h"
#include "agreement/plan.h"

namespace holdfast::agreement {

struct Shares {
  std::vector<PartyIndex> holders;  ///< sorted
  bool can_open = false;            ///< they reach the threshold
};

/// The keyholders whose shares can arrive at any of the target's parties. Empty without an escrow.
Shares shares_reaching(const Plan& plan, const Spread& spread, const std::function<bool(PartyIndex)>& is_target);

/// "the shares of 'agent', 'office' reach the escrow's threshold of 2".
std::string describe_shares(const Plan& plan, const Shares& shares);
/// "any 2 of 'agent', 'keeper', 'office'", or "nobody" without an escrow.
std::string describe_keyholders(const Plan& plan);
/// "'agent', 'office'", sorted by name.
std::string quoted_parties(const Plan& plan, const std::vector<PartyIndex>& parties);

}  // namespace holdfast::agreement
