#include "agreement/sections/legal_holds.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/span.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

/// The exceptions to the right to erasure, in the order of GDPR 17(3), points (a) to (e).
constexpr std::array<std::string_view, 5> kHoldBases{"freedom of expression", "legal obligation", "public health",
                                                     "archiving or research", "legal claims"};

}  // namespace

std::string describe(const LegalHold& hold) {
  return fmt::format("kept for up to {} after an erasure ({}): {}", span_text(hold.duration), hold.basis, hold.reason);
}

void read_legal_hold(const Node& node, Collection& collection, Findings& findings) {
  const Terms terms(node, "a legal hold", {"basis", "for", "reason"}, findings);
  LegalHold& hold = collection.legal_hold.emplace();
  hold.line = node.at.line;
  const std::string bases = "an exception under GDPR 17(3): " + one_of(kHoldBases);
  const Node* basis = terms.required("basis", bases);
  if (const std::string* text = basis ? text_of(*basis, bases, findings) : nullptr) {
    hold.basis = *text;
    if (std::ranges::count(kHoldBases, *text) == 0) {
      findings.add_unknown("agreement.basis.unknown", basis->at, *text, "is not " + bases, kHoldBases);
    }
  }
  const Node* duration = terms.required("for", "how long records are kept after an erasure, such as 180d");
  if (const std::string* text = duration ? text_of(*duration, "a duration", findings) : nullptr) {
    const auto parsed = parse_duration(*text);
    if (!parsed) add_expected("agreement.duration.malformed", *duration, "a duration such as 180d or 2y", findings);
    hold.duration = parsed.value_or(std::chrono::seconds(0));
  }
  hold.reason = reason_of(terms, findings);
}

void read_hold_access(const Terms& terms, const Plan& plan, Flow& flow, Findings& findings) {
  const Node* node = terms.optional("legal-hold");
  flow.legal_hold = node && boolean_of(*node, "agreement.hold.flow", findings);
  if (!node || !flow.legal_hold) return;
  const auto refuse = [&](const std::string& why) { findings.add("agreement.hold.flow", node->at, why); };
  if (flow.kind != Flow::Kind::gives || flow.to_subject || !flow.finds.empty()) {
    return refuse("'legal-hold' is only valid in a flow that gives fields to a party and has no 'finds'");
  }
  if (flow.needs_consent() || flow.yields_to_objection()) {
    refuse(
        "a person's choice must not stop a flow under a legal hold; state 'basis: legal obligation', 'contract' or "
        "'vital interests', and a use other than marketing");
  }
  const auto require_hold = [&](CollectionIndex index) {
    const Collection& collection = plan.collections[index];
    if (collection.legal_hold) return;
    refuse(
        fmt::format("this flow ignores restrictions, so it can use only collections with a 'legal-hold', and '{}' "
                    "has none",
                    collection.name));
  };
  for (const GivenCollection& given : flow.gives) require_hold(given.collection);
  for (const IndexGrant& grant : flow.counts) require_hold(grant.collection);
}

}  // namespace holdfast::agreement
