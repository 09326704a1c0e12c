#include "audit/page/workload_rows.h"

#include <fmt/format.h>

#include "agreement/span.h"
#include "analysis/assurances.h"
#include "analysis/browser_border.h"

namespace holdfast::page {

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
    out.push_back({"port", each.name, where, each.party, each.party ? plan.parties[*each.party].name : "subjects",
                   each.use, each.limit.text, each.line});
    if (!each.https) continue;
    for (const agreement::BrowserOrigin& origin : each.https->origins) {
      out.push_back({"origin", "of " + each.name, origin.origin + ", from visitors' browsers", origin.party,
                     plan.parties[origin.party].name, origin.use, "no byte limit", origin.line, false});
    }
  }
  if (!workload.logs) return out;
  const agreement::LogAccess& logs = *workload.logs;
  for (const agreement::PartyIndex reader : logs.readers) {
    out.push_back({"logs", "by ticket", "approved by " + plan.parties[logs.request.approver].name, reader,
                   plan.parties[reader].name, logs.use, agreement::span_text(logs.request.at_most) + " per ticket",
                   logs.line});
  }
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
