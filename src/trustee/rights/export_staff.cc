#include "trustee/rights/export_staff.h"

#include <boost/json.hpp>

#include "analysis/abroad.h"
#include "ledger/governance/uncounted_administrators.h"

namespace holdfast::trustee {
namespace {

std::string utc_day(UnixMillis at) { return to_rfc3339(at).substr(0, 10); }

boost::json::object describe_staff_period(const ledger::StaffRights::Period& period) {
  boost::json::object out{{"workload", period.workload},
                          {"by", period.party.empty() ? "unticketed" : "ticket"},
                          {"first-day", utc_day(period.from)},
                          {"last-day", utc_day(period.until)}};
  if (period.party.empty()) return out;
  out["to"] = period.party;
  out["countries"] = boost::json::value_from(period.countries);
  out["abroad"] = period.is_abroad;
  return out;
}

}  // namespace

boost::json::array list_staff_access(const Declared& declared, const ledger::Ledger& ledger, UnixMillis now) {
  std::map<std::string, std::uint32_t> administered;
  for (const auto& [version, plan] : declared.plans) {
    for (const agreement::Workload& workload : plan->workloads) {
      if (analysis::has_uncounted_administrators(workload)) administered[workload.name] = version;
    }
  }
  boost::json::array out;
  for (const auto& [workload, version] : administered) {
    boost::json::object item{{"workload", workload}, {"by", "unrecorded"}};
    if (const auto until = ledger::uncounted_until(ledger, workload, version)) item["last-day"] = utc_day(*until);
    out.push_back(std::move(item));
  }
  for (const ledger::StaffRights::Period& each : ledger.staff().periods(ledger.time(now)))
    out.push_back(describe_staff_period(each));
  return out;
}

}  // namespace holdfast::trustee
