#include "analysis/preview.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "agreement/checks/decisions.h"
#include "agreement/party_names.h"
#include "agreement/span.h"
#include "analysis/abroad.h"
#include "analysis/assurances.h"
#include "analysis/browser_border.h"

namespace holdfast::analysis {
namespace {

std::vector<std::string> list_stored(const agreement::Plan& plan) {
  std::vector<std::string> out;
  out.reserve(plan.collections.size() + plan.workloads.size());
  for (const agreement::Collection& collection : plan.collections) out.push_back(describe_stored(plan, collection));
  for (const agreement::Workload& workload : plan.workloads) {
    out.push_back(fmt::format("workload '{}' collects {}, and {}", workload.name, collected_text(plan, workload),
                              workload.snapshots
                                  ? "its snapshots are kept for " + agreement::span_text(workload.snapshots->keep) +
                                        (workload.snapshots->keeps_last ? ", and the last until it is replaced" : "")
                                  : "has no snapshots"));
  }
  return out;
}

std::vector<std::string> list_recipients(const Reach& reach) {
  const Question everything;
  Asked asked;
  asked.question = &everything;
  asked.shares.can_open = true;
  asked.detail = Detail::full;
  std::vector<Way> ways = list_ways(asked, reach);
  std::ranges::stable_sort(ways, {}, &Way::to);
  std::vector<std::string> out;
  for (Way& way : ways) {
    if (!way.text.empty()) out.push_back(std::move(way.text));
  }
  return out;
}

std::vector<Way> list_ways_abroad(const Reach& reach, Detail detail) {
  const agreement::PlanPtr& plan = reach.plan;
  std::set<std::string> countries;
  for (const agreement::Party& party : plan->parties) countries.insert(party.countries.begin(), party.countries.end());
  std::erase_if(countries, [&](const std::string& each) { return plan->is_home(each); });

  const Question everything;
  Asked asked;
  asked.question = &everything;
  asked.detail = detail;
  asked.concern.countries.assign(countries.begin(), countries.end());
  asked.counts = agreement::find_control(plan->parties, asked.concern);
  asked.shares = agreement::shares_reaching(*plan, reach.spread,
                                            [&](agreement::PartyIndex party) { return asked.counts[party].counts(); });
  std::vector<Way> ways = list_ways(asked, reach);
  for (Way& way : ways) {
    if (way.text.empty()) way.text = "anybody, by the public log: each person's entries, linked by a pseudonym";
  }
  return ways;
}

std::vector<std::string> list_abroad(const Reach& reach, Detail detail) {
  const agreement::PlanPtr& plan = reach.plan;
  std::vector<std::string> out;
  if (!plan->blanks.empty()) out.emplace_back("not known until each country is stated");
  for (Way& way : list_ways_abroad(reach, detail)) out.push_back(std::move(way.text));
  for (const std::string& port : ports_with_external_links(*plan))
    out.push_back("the external links of " + port + " can carry any data to any country, despite any prohibition");
  for (const agreement::Workload& workload : plan->workloads) {
    if (!has_uncounted_administrators(workload)) continue;
    out.push_back(fmt::format("the administrators of workload '{}' can read its data from any country", workload.name));
  }
  if (out.empty()) out.push_back("no channel carries personal data out of " + plan->home_name);
  return out;
}

}  // namespace

std::vector<Way> ways_abroad(const agreement::PlanPtr& plan) { return list_ways_abroad(analyse(plan), Detail::brief); }

std::vector<std::string> describe_abroad(const agreement::PlanPtr& plan) {
  return list_abroad(analyse(plan), Detail::brief);
}

std::string describe_stored(const agreement::Plan& plan, const agreement::Collection& collection) {
  std::vector<std::string> fields;
  fields.reserve(collection.fields.size());
  for (const agreement::Field& field : collection.fields)
    fields.push_back(fmt::format("{} ({})", field.name, field.category));
  return fmt::format("'{}', for {}, from {}: {}", collection.name, agreement::span_text(collection.keep),
                     fmt::join(agreement::names_of(plan, collection.depositors), ", "), fmt::join(fields, ", "));
}

std::vector<PreviewSection> preview(const Reach& next, const std::vector<Change>& changes) {
  std::vector<std::string> destroyed, waivers;
  for (const Change& change : changes) {
    if (change.kind == Change::Kind::destroys) destroyed.push_back(change.text);
  }
  waivers.reserve(next.plan->waivers.size());
  for (const agreement::Waiver& waiver : next.plan->waivers) waivers.push_back(describe(waiver));
  return {{"stored", "What is stored", list_stored(*next.plan)},
          {"recipients", "Who gets what", list_recipients(next)},
          {"abroad", "What goes abroad", list_abroad(next, Detail::full)},
          {"destroyed", "What its adoption destroys", std::move(destroyed)},
          {"waivers", "Protections that it waives", std::move(waivers)}};
}

}  // namespace holdfast::analysis
