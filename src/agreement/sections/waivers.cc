// Parses the section `waivers`.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/checks/decisions.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kWaiversMax = 200;

std::optional<Waiver::Of> read_waived_protection(const Terms& terms, Findings& findings) {
  std::array<std::string_view, kWaivable.size()> names;
  std::ranges::transform(kWaivable, names.begin(), [](Waiver::Of of) { return to_string(of); });
  const Node* const node = terms.required("of", one_of(names));
  const std::string* const text = node ? text_of(*node, one_of(names), findings) : nullptr;
  if (!text) return std::nullopt;
  for (const Waiver::Of of : kWaivable) {
    if (to_string(of) == *text) return of;
  }
  findings.add_unknown("agreement.term.unknown", node->at, *text, "cannot be waived; expected " + one_of(names), names);
  return std::nullopt;
}

/// What `for` can name in a waiver of `of`.
std::vector<std::string_view> waivable_names(const Plan& plan, Waiver::Of of) {
  std::vector<std::string_view> out;
  const auto add = [&out](const auto& items) {
    for (const auto& each : items) out.emplace_back(each.name);
  };
  switch (of) {
    case Waiver::Of::auditors:
      break;
    case Waiver::Of::staff:
    case Waiver::Of::isolated:
    case Waiver::Of::rehearsal:
      add(plan.workloads);
      break;
    case Waiver::Of::erase_within:
      add(plan.flows);
      break;
    case Waiver::Of::newest_rules:
      add(plan.packs);
      break;
  }
  return out;
}

void read_waiver(const Node& node, Draft& draft) {
  Plan& plan = draft.plan;
  const Terms terms(node, "a waiver", {"of", "for", "reason"}, draft.findings);
  if (!terms.is_map()) return;
  const std::optional<Waiver::Of> of = read_waived_protection(terms, draft.findings);
  const std::string reason = reason_of(terms, draft.findings);
  if (!of) return;
  std::vector<Waiver> covered = list_unprotected(plan, *of);
  if (const Node* const targets = terms.optional("for")) {
    const std::vector<std::string_view> known = waivable_names(plan, *of);
    std::vector<std::string> named;
    each_text(*targets, "names of workloads, flows or rule packs", true, draft.findings, [&](const Node& item) {
      named.push_back(item.text);
      if (std::ranges::count(known, item.text) > 0) return;
      draft.findings.add_unknown("agreement.term.unknown", item.at, item.text,
                                 fmt::format("is nothing for which '{}' can be waived", to_string(*of)), known);
    });
    std::erase_if(covered, [&](const Waiver& each) { return std::ranges::count(named, each.target) == 0; });
  }
  std::erase_if(covered, [&](const Waiver& each) { return find_waiver(plan, *of, each.target) != nullptr; });
  if (covered.empty()) {
    plan.idle_waivers.push_back({"analysis.prohibition.idle", node.at.line, 1,
                                 fmt::format("this waiver of '{}' has no effect; remove it", to_string(*of))});
  }
  for (Waiver& each : covered) plan.waivers.push_back({*of, std::move(each.target), reason, node.at.line});
}

}  // namespace

void read_waivers(const Node& node, Draft& draft) {
  if (node.kind != Node::Kind::list || node.items.size() > kWaiversMax) {
    return draft.findings.add(
        "agreement.term.type", node.at,
        fmt::format("expected a list of at most {} waivers, each {{of: …, for: …, reason: …}}", kWaiversMax));
  }
  for (const Node& item : node.items) read_waiver(item, draft);
}

}  // namespace holdfast::agreement
