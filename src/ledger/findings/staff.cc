// Findings about the administrators of confined apps.
#include "ledger/findings/collector.h"
#include "ledger/governance/conditions.h"
#include "ledger/governance/staff_rights.h"

namespace holdfast::findings {
namespace {

void add_closure(Collector& out, const std::string& workload) {
  using Cause = ledger::StaffRights::Closure::Cause;
  const auto closure = out.ledger.staff().closure(workload, out.now);
  // A running mirror confirms an adoption or a restore within seconds, which needs nobody's attention.
  const UnixMillis patience = std::chrono::milliseconds(agreement::kRightsEndWithin).count();
  if (!closure || (closure->cause == Cause::unchecked && out.now < closure->since + patience)) return;
  out.add("staff.unconfirmed", Severity::critical, single(workload, {0, closure->since}), out.trustee(),
          "The ports of workload {workload} are closed, because its mirror has not confirmed that nobody is an "
          "administrator without a ticket; see 'holdfast mirror status'.",
          {{"workload", workload}});
}

}  // namespace

void collect_staff(Collector& out) {
  for (const auto& [ticket, each] : out.ledger.staff().grants()) {
    if (!each.is_open(out.now)) continue;
    const std::string number = std::to_string(ticket);
    out.add("staff.admitted", Severity::info, single(number, {0, each.period.from}), {},
            "Staff of {party} may administer workload {workload} until {until}, under ticket {ticket}.",
            {{"party", each.period.party},
             {"workload", each.period.workload},
             {"until", to_rfc3339(each.period.until)},
             {"ticket", number}});
  }
  for (const Incident& each : out.incidents(Kind::unticketed_rights)) {
    out.add("staff.unticketed", Severity::critical, each, out.overseers(),
            "The mirror found {count account} with administrator's rights but no ticket in workload {workload}, the "
            "last at {last}, so anybody's data may have been read.",
            {{"workload", each.name}, {"count", std::to_string(each.number)}, {"last", to_rfc3339(each.last.at)}})
        .reported_by = "mirror";
  }
  for (const agreement::Workload& each : out.plan.workloads) add_closure(out, each.name);
  for (const Incident& each : out.incidents(Kind::condition)) {
    if (each.name != ledger::conditions::kUnwatchedRights) continue;
    out.add("staff.unwatched", Severity::warning, each, out.trustee(),
            "The mirror does not report on the app's administrators, so nobody grants rights or revokes those without "
            "a ticket; see 'holdfast mirror status'.",
            {});
  }
}

}  // namespace holdfast::findings
