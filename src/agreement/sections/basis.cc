// What makes a flow lawful (`basis`), and what a person's choice does to it by that: GDPR articles 6, 7 and 21.
#include "agreement/sections/basis.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/syntax/terms.h"
#include "agreement/taxonomy.h"

namespace holdfast::agreement {
namespace {

// In the order of Basis, from its second on.
constexpr std::array<std::string_view, 6> kBases{"consent",         "contract",        "legal obligation",
                                                 "vital interests", "public interest", "legitimate interests"};

}  // namespace

std::string_view to_string(Basis basis) {
  return basis == Basis::unsaid ? std::string_view() : kBases[static_cast<std::size_t>(basis) - 1];
}

bool Flow::yields_to_objection() const {
  // Against direct marketing there is no ground that would override an objection (GDPR 21(3)).
  if (covers("marketing", use)) return true;
  // That people see what is held of them is no use of it, and their right (GDPR 15). A module would use it.
  if (to_subject && kind == Kind::gives) return false;
  switch (basis) {
    case Basis::contract:
    case Basis::legal_obligation:
    case Basis::vital_interests:
      return false;  // GDPR 21(1) is about points (e) and (f) of 6(1) alone
    case Basis::unsaid:
    case Basis::consent:
    case Basis::public_interest:
    case Basis::legitimate_interests:
      break;
  }
  return true;
}

std::string describe_basis(const Flow& flow) {
  const std::string_view whom = flow.needs_consent()         ? "only people who consented"
                                : flow.yields_to_objection() ? "everyone except people who objected"
                                                             : "even people who objected";
  return fmt::format("covers {} ({})", whom,
                     flow.basis == Basis::unsaid ? "no basis" : fmt::format("basis '{}'", to_string(flow.basis)));
}

bool Plan::knows_use(std::string_view use) const {
  return std::ranges::binary_search(uses, use) ||
         std::ranges::find(fideslang_uses(), use, &Term::key) != fideslang_uses().end();
}

void read_basis(const Node& node, Flow& flow, Draft& draft) {
  const std::string expected = "the flow's lawful basis: " + one_of(kBases);
  const std::string* text = text_of(node, expected, draft.findings);
  if (!text) return;
  const auto found = std::ranges::find(kBases, *text);
  if (found == kBases.end()) {
    draft.findings.add_unknown("agreement.basis.unknown", node.at, *text,
                               "is not a lawful basis under GDPR 6(1); expected " + one_of(kBases), kBases);
    return;
  }
  flow.basis = static_cast<Basis>(found - kBases.begin() + 1);
}

}  // namespace holdfast::agreement
