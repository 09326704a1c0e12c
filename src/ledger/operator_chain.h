#pragma once

#include <optional>

#include "agreement/plan.h"

namespace holdfast::ledger {

/// True if `matches` accepts the name of `party`, or of a party that operates it directly or through others. An order
/// against an operator applies to all of them.
template <typename Predicate>
bool any_in_operator_chain(const agreement::Plan& plan, agreement::PartyIndex party, const Predicate& matches) {
  std::optional<agreement::PartyIndex> each = party;
  for (std::size_t steps = 0; each && steps <= plan.parties.size(); ++steps) {
    if (matches(plan.parties[*each].name)) return true;
    each = plan.parties[*each].operated_by;
  }
  return false;
}

}  // namespace holdfast::ledger
