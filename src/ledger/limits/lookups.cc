// People who are found by values of theirs. A hit is a release, and spends what a release spends; a miss spends a limit
// of its own, and once that is spent nobody is found either: a refusal of misses alone would tell them from hits.
#include <algorithm>

#include "ledger/state.h"

namespace holdfast::ledger {

using agreement::Flow;

Result<void> Ledger::State::may_look_up(const Flow& flow, const std::vector<std::string>& lookup, UnixMillis at) const {
  const auto declared = [&](const std::string& name) {
    return std::ranges::any_of(flow.finds, [&](const agreement::Finds& finds) {
      const agreement::Collection& collection = plan->collections[finds.collection];
      return name == collection.name + "." + collection.fields[finds.field].name;
    });
  };
  if (lookup.empty() || !std::ranges::all_of(lookup, declared)) {
    return fail(Code::refused, "release.lookup", flow.name,
                "the agreement in force does not let this flow find people by these fields");
  }
  return within_misses(flow, at);
}

Result<void> Ledger::State::within_misses(const Flow& flow, UnixMillis at) const {
  if (!flow.misses) return {};
  const agreement::Limit& limit = plan->limits[*flow.misses];
  const Spending& spending = spendings[*flow.misses];
  if (spending.has_room(limit, {Pseudonym(), {}}, 1, at)) return {};
  return no_room(limit, spending, 0, at);
}

void Ledger::State::take_miss(std::string_view flow_name, UnixMillis at) {
  const auto flow = find_flow(flow_name);
  if (!flow || !plan->flows[*flow].misses) return;
  const agreement::LimitIndex misses = *plan->flows[*flow].misses;
  spendings[misses].spend(plan->limits[misses], {Pseudonym(), {}}, 1, at);
}

}  // namespace holdfast::ledger
