#include "agreement/sections/transfers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

// Adopted agreements are compiled again with these lists, so a change of membership needs a new region name.
constexpr std::array<std::string_view, 27> kEuMembers{"AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES",
                                                      "FI", "FR", "GR", "HR", "HU", "IE", "IT", "LT", "LU",
                                                      "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI", "SK"};
constexpr std::array<std::string_view, 3> kOtherEeaMembers{"IS", "LI", "NO"};

struct Safeguard {
  std::string_view name, article;
};
constexpr std::array<Safeguard, 8> kSafeguards{{
    {"binding-instrument", "Art. 46(2)(a)"},
    {"binding-corporate-rules", "Art. 46(2)(b)"},
    {"standard-contractual-clauses", "Art. 46(2)(c)"},
    {"supervisory-authority-clauses", "Art. 46(2)(d)"},
    {"code-of-conduct", "Art. 46(2)(e)"},
    {"certification", "Art. 46(2)(f)"},
    {"authorised-clauses", "Art. 46(3)(a)"},
    {"administrative-arrangement", "Art. 46(3)(b)"},
}};

void read_region(const Node& node, Draft& draft) {
  Plan& plan = draft.plan;
  if (node.kind == Node::Kind::list) {
    each_text(node, "country codes", false, draft.findings, [&](const Node& item) {
      if (const std::string* country = country_of(item, draft)) plan.home.push_back(*country);
    });
    std::ranges::sort(plan.home);
    plan.home_name = fmt::format("{}", fmt::join(plan.home, ", "));
    return;
  }
  constexpr std::string_view expected = "EU, EEA or a list of countries such as [DE, NL]";
  const std::string* text = text_of(node, expected, draft.findings);
  if (!text) return;
  if (*text != "EU" && *text != "EEA") return add_expected("agreement.region.unknown", node, expected, draft.findings);
  plan.home_name = *text;
  plan.home.assign(kEuMembers.begin(), kEuMembers.end());
  if (*text == "EEA") plan.home.insert(plan.home.end(), kOtherEeaMembers.begin(), kOtherEeaMembers.end());
  std::ranges::sort(plan.home);
}

}  // namespace

void read_home(const Node* region, Draft& draft) {
  Plan& plan = draft.plan;
  if (!region) {
    plan.home_name = plan.subjects_country;
    plan.home = {plan.subjects_country};
    return;
  }
  const std::size_t before = draft.findings.count();
  read_region(*region, draft);
  if (draft.findings.count() != before || plan.subjects_country.empty() || plan.is_home(plan.subjects_country)) return;
  draft.findings.add(
      "agreement.region.subjects", region->at,
      fmt::format("the region ({}) must contain the subjects' country, {}", plan.home_name, plan.subjects_country));
}

void read_safeguard(const Node& node, Party& party, Findings& findings) {
  const std::string* text = text_of(node, "a safeguard such as standard-contractual-clauses", findings);
  if (!text) return;
  if (!article_of_safeguard(*text).empty()) {
    party.safeguard = *text;
    return;
  }
  std::array<std::string_view, kSafeguards.size()> known;
  std::ranges::transform(kSafeguards, known.begin(), &Safeguard::name);
  findings.add_unknown("agreement.safeguard.unknown", node.at, *text,
                       "is not a safeguard under GDPR Art. 46; expected " + one_of(known), known);
}

std::string_view article_of_safeguard(std::string_view safeguard) {
  const auto found = std::ranges::find(kSafeguards, safeguard, &Safeguard::name);
  return found == kSafeguards.end() ? std::string_view() : found->article;
}

}  // namespace holdfast::agreement
