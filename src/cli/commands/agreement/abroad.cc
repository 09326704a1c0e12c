#include "cli/commands/agreement/abroad.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "analysis/browser_border.h"
#include "cli/frame/command.h"

namespace holdfast::cli {

std::vector<analysis::Way> ways_abroad(const agreement::PlanPtr& plan) {
  std::set<std::string> countries;
  for (const agreement::Party& party : plan->parties) countries.insert(party.countries.begin(), party.countries.end());
  std::erase_if(countries, [&](const std::string& each) { return plan->is_home(each); });

  const analysis::Reach reach = analysis::analyse(plan);
  const analysis::Question everything;
  analysis::Asked asked;
  asked.question = &everything;
  asked.concern.countries.assign(countries.begin(), countries.end());
  asked.counts = agreement::find_control(plan->parties, asked.concern);
  asked.shares = agreement::shares_reaching(*plan, reach.spread,
                                            [&](agreement::PartyIndex party) { return asked.counts[party].counts(); });
  std::vector<analysis::Way> ways = analysis::list_ways(asked, reach);
  for (analysis::Way& way : ways) {
    if (way.text.empty()) way.text = "anybody, by the public log: each person's entries, linked by a pseudonym";
  }
  return ways;
}

void print_ways_abroad(const agreement::PlanPtr& plan) {
  const std::vector<analysis::Way> ways = ways_abroad(plan);
  const std::vector<std::string> linking = analysis::ports_with_external_links(*plan);
  if (ways.empty() && linking.empty())
    print_line(fmt::format("  abroad: no channel carries personal data out of {}", plan->home_name));
  for (const analysis::Way& way : ways) print_line("  abroad: " + way.text);
  for (const std::string& port : linking)
    print_line("  abroad: the external links of " + port +
               " can carry any data to any country, despite any prohibition");
}

std::vector<std::string> categories_kept_from(const agreement::PlanPtr& plan, const std::string& country) {
  const analysis::Reach reach = analysis::analyse(plan);
  const auto is_there = [&](agreement::PartyIndex party) {
    return std::ranges::count(plan->parties[party].countries, country) > 0;
  };
  // The trustee's custody is a source of every stored category.
  std::set<std::string_view> stored, arriving;
  for (const analysis::Source& source : reach.sources) {
    const std::string_view category = analysis::category_of(*plan, source);
    if (!analysis::overlap("user", category)) continue;
    stored.insert(category.substr(0, category.find('.', std::string_view("user.").size())));
    if (std::ranges::any_of(reach.spread.from(source.to), is_there)) arriving.insert(category);
  }
  if (arriving.empty()) return {"user"};
  std::erase_if(stored, [&](std::string_view category) {
    return std::ranges::any_of(arriving, [&](std::string_view each) { return analysis::overlap(category, each); });
  });
  return {stored.begin(), stored.end()};
}

}  // namespace holdfast::cli
