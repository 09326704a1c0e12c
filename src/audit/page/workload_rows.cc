#include "audit/page/workload_rows.h"

#include <fmt/format.h>

#include "agreement/span.h"
#include "analysis/assurances.h"
#include "analysis/browser_border.h"
#include "analysis/staff_assurances.h"

namespace holdfast::page {
namespace {

void add_for_parties(const agreement::Plan& plan, const std::vector<agreement::PartyIndex>& parties, EndpointRow row,
                     std::vector<EndpointRow>& out) {
  for (const agreement::PartyIndex party : parties) {
    row.party = party;
    row.to = plan.parties[party].name;
    out.push_back(row);
  }
}

void add_ticket_rows(const agreement::Plan& plan, const char* kind, const agreement::LogAccess& access,
                     const std::string& details, std::vector<EndpointRow>& out) {
  const std::string where = "approved by " + plan.parties[access.request.approver].name + details;
  const std::string limit = agreement::span_text(access.request.at_most) + " per ticket";
  add_for_parties(plan, access.readers, {kind, "by ticket", where, {}, "", access.use, limit, access.line}, out);
}

std::string rights_text(const agreement::StaffAccess& staff) {
  if (!staff.has_rights) return ", without rights on public ports";
  return ", with administrator's rights" +
         (staff.except.empty() ? "" : " (no ticket for " + analysis::excepted_text(staff) + ")");
}

}  // namespace

std::vector<EndpointRow> endpoint_rows(const agreement::Plan& plan, const agreement::Workload& workload) {
  std::vector<EndpointRow> out;
  out.reserve(workload.destinations.size() + workload.ports.size());
  for (const agreement::Destination& each : workload.destinations) {
    out.push_back({"destination", each.name, fmt::format("{} ({})", each.address(), to_string(each.protocol)),
                   each.party, plan.parties[each.party].name, each.use, each.limit.text, each.line});
  }
  for (const agreement::PublishedPort& each : workload.ports) {
    const std::string where =
        fmt::format("{}, from {}{}", each.port, analysis::ranges_text(each),
                    each.proxy_protocol ? ", with the PROXY protocol" : analysis::https_text(each));
    EndpointRow row{"port", each.name, where, each.party, "subjects", each.use, each.limit.text, each.line};
    if (each.is_staff && workload.staff) {
      row.kind = "staff port";
      row.use = workload.staff->use;
      add_for_parties(plan, workload.staff->readers, row, out);
    } else if (each.party) {
      add_for_parties(plan, {*each.party}, row, out);
    } else {
      out.push_back(row);
    }
    if (!each.https) continue;
    for (const agreement::BrowserOrigin& origin : each.https->origins) {
      out.push_back({"origin", "of " + each.name, origin.origin + ", from visitors' browsers", origin.party,
                     plan.parties[origin.party].name, origin.use, "no byte limit", origin.line, false});
    }
  }
  if (workload.logs) add_ticket_rows(plan, "logs", *workload.logs, "", out);
  if (workload.code) add_ticket_rows(plan, "code", *workload.code, "", out);
  if (workload.staff) add_ticket_rows(plan, "staff", *workload.staff, rights_text(*workload.staff), out);
  return out;
}

std::string workload_summary(const agreement::Plan& plan, const agreement::Workload& workload) {
  return fmt::format("runs as {}{}; collects {}{}", plan.parties[workload.party].name,
                     workload.is_kubernetes        ? " on Kubernetes"
                     : workload.has_release_status ? "; the operator sees each release's status"
                                                   : "",
                     analysis::narrows_collection(plan, workload)
                         ? analysis::collected_text(plan, workload) + ", on the operator's word"
                         : "any user data",
                     workload.answers_all_names ? "; DNS answers every name, and forwards none" : "");
}

}  // namespace holdfast::page
