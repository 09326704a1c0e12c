#include "agreement/checks/left_behind.h"

#include <fmt/format.h>

namespace holdfast::agreement {

std::vector<LeftBehind> left_behind(const Plan& plan) {
  std::vector<LeftBehind> out;
  for (const Workload& workload : plan.workloads) {
    if (!workload.snapshots) {
      out.push_back({workload.line, fmt::format("The volumes, images and secrets of workload '{}' do not move to a "
                                                "successor, and no backup has them. To include them, give the "
                                                "workload 'snapshots: {{keep: 7d}}'.",
                                                workload.name)});
    }
    for (const Destination& each : workload.destinations) {
      // Databases use plain TCP. An object store uses TLS, and is at risk if it belongs to the trustee.
      const bool is_trustees = each.party == plan.trustee() || plan.parties[each.party].operated_by == plan.trustee();
      if (each.protocol == Destination::Protocol::smtp) continue;
      if (each.protocol == Destination::Protocol::tls && !is_trustees) continue;
      out.push_back({each.line, fmt::format("Whatever workload '{}' stores at its destination '{}' ({}), such as an "
                                            "outside database, does not move to a successor.",
                                            workload.name, each.name, each.address())});
    }
  }
  if (const auto& mirror = plan.mirrored_by; mirror && plan.workload_of(mirror->party) == nullptr) {
    out.push_back({mirror->line, fmt::format("The database that '{}' mirrors is outside any workload. It does not move "
                                             "to a successor, and neither does the mirror's state.",
                                             plan.parties[mirror->party].name)});
  }
  return out;
}

}  // namespace holdfast::agreement
