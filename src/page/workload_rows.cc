#include "page/workload_rows.h"

#include <fmt/format.h>

#include "analysis/assurances.h"

namespace holdfast::page {

std::vector<EndpointRow> endpoint_rows(const agreement::Plan& plan, const agreement::Workload& workload) {
  std::vector<EndpointRow> out;
  out.reserve(workload.destinations.size() + workload.ports.size());
  for (const agreement::Destination& each : workload.destinations) {
    out.push_back({"destination", each.name, fmt::format("{} ({})", each.address(), to_string(each.protocol)),
                   each.party, plan.parties[each.party].name, each.use, each.limit.text, each.line});
  }
  for (const agreement::PublishedPort& each : workload.ports) {
    out.push_back({"port", each.name, fmt::format("{}, from {}", each.port, analysis::ranges_text(each)), each.party,
                   each.party ? plan.parties[*each.party].name : "subjects", each.use, each.limit.text, each.line});
  }
  return out;
}

std::string workload_summary(const agreement::Plan& plan, const agreement::Workload& workload) {
  return fmt::format("runs as {}; collects {}", plan.parties[workload.party].name,
                     analysis::narrows_collection(plan, workload)
                         ? analysis::collected_text(plan, workload) + ", on the operator's word"
                         : "any user data");
}

}  // namespace holdfast::page
