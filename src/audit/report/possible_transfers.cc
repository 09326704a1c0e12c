#include "audit/report/possible_transfers.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "audit/report/staff.h"
#include "base/json_access.h"

namespace holdfast::report {
namespace {

/// The sentences have no days, so that a digest lists each of them once.
void add_staff_access(const Report& report, UnixMillis since, std::set<std::string>& out) {
  for (const auto& [workload, until] : uncounted_administrators(report, since))
    out.insert(uncounted_administrators_text(workload, until));
  for (const ledger::StaffRights::Period& each : report.staff.periods) {
    if (each.until < since) continue;
    if (each.party.empty()) {
      out.insert(fmt::format(
          "an account had administrator's rights in workload '{}' without a ticket, and could read anybody's data "
          "from any country",
          each.workload));
    } else if (each.is_abroad) {
      out.insert(fmt::format("staff of {} ({}) had a ticket to administer workload '{}', and could read anybody's data",
                             each.party, fmt::join(each.countries, ", "), each.workload));
    }
  }
}

}  // namespace

std::set<std::string> possible_transfers(const Report& report, UnixMillis since) {
  const analysis::Exposure& exposure = report.exposure;
  std::set<std::string> out = exposure.standing;
  add_staff_access(report, since, out);
  const auto add_onward = [&](const Party& party) {
    if (const auto found = exposure.onward.find(party.name); found != exposure.onward.end())
      out.insert(fmt::format("{} received data, and may pass it on to {}", party.name, fmt::join(found->second, ", ")));
  };
  for (const Flow& flow : report.flows) {
    if (flow.releases == 0 || flow.sums) continue;
    add_onward(flow.party);
    if (exposure.linking_flows.contains(flow.name))
      out.insert(fmt::format("links to files from flow '{}' can be opened in any country", flow.name));
  }
  for (const Disclosure& each : report.disclosures) add_onward(each.party);

  const auto is_recent = [since](const boost::json::value& row, std::string_view member) {
    const auto at = from_rfc3339(json_string(row, member));
    return !at || *at >= since;
  };
  for (const boost::json::value& holder : json_items(report.custody, "holders")) {
    if (json_member(holder, "abroad") != true || !is_recent(holder, "until")) continue;
    const auto countries = boost::json::value_to<std::vector<std::string>>(holder.at("countries"));
    out.insert(fmt::format("{} ({}) held all data, or was allowed to copy it", json_string(holder, "party"),
                           fmt::join(countries, ", ")));
  }
  bool may_lack_entries =
      std::ranges::any_of(report.restores, [&](const Restore& each) { return each.at >= report.period.from; });
  for (const boost::json::value& gap : json_items(report.custody, "gaps")) may_lack_entries |= is_recent(gap, "at");
  const std::string countries =
      exposure.linking_flows.empty() ? fmt::format("{}", fmt::join(exposure.release_countries, ", ")) : "any country";
  if (may_lack_entries && !countries.empty())
    out.insert("a restore from a backup may have lost the entries of releases to " + countries);
  return out;
}

}  // namespace holdfast::report
