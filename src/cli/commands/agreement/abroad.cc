#include "cli/commands/agreement/abroad.h"

#include <algorithm>
#include <set>

#include "cli/frame/command.h"

namespace holdfast::cli {

void print_ways_abroad(const agreement::PlanPtr& plan) {
  for (const std::string& line : analysis::describe_abroad(plan)) print_line("  abroad: " + line);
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
