#include "audit/watch/port_checks.h"

#include <utility>

namespace holdfast::watch {

std::vector<https_check::Port> https_ports(const ledger::Ledger& ledger, UnixMillis now) {
  std::vector<https_check::Port> out;
  if (!ledger.plan()) return out;
  for (const agreement::Workload& workload : ledger.plan()->workloads) {
    for (const agreement::PublishedPort& port : workload.ports) {
      if (!port.https) continue;
      const agreement::HttpsTerms& terms = *port.https;
      agreement::BrowserPolicy policy{terms.hosts,          {},
                                      terms.is_report_only, terms.is_isolated,
                                      terms.app_redirects,  terms.staff_paths,
                                      port.is_staff,        terms.has_external_links};
      for (const agreement::BrowserOrigin& each : terms.origins) {
        if (ledger.may_send(workload, each.party, now)) policy.origins.push_back(each.origin);
      }
      out.push_back({workload.name, port.name, std::move(policy), ledger.may_serve(workload, port, now).has_value()});
    }
  }
  return out;
}

bool PortChecks::is_due(const std::vector<https_check::Port>& ports) {
  constexpr unsigned kRoundsPerCheck = 6;
  if (std::exchange(ports_, ports) != ports) {
    failed_.clear();
    rounds_ = 0;
  }
  return rounds_++ % kRoundsPerCheck == 0 || awaits_confirmation_;
}

std::vector<PortObservation> PortChecks::record(const std::vector<https_check::HostResult>& results) {
  using https_check::Outcome;
  const std::set<std::string> failed_before = std::exchange(failed_, {});
  awaits_confirmation_ = false;
  expiries_.clear();
  std::vector<PortObservation> out;
  out.reserve(results.size());
  for (const https_check::HostResult& each : results) {
    const bool has_failed = each.outcome == Outcome::bad_headers || each.outcome == Outcome::unknown;
    if (has_failed) failed_.insert(each.id);
    if (each.certificate_expiry != 0) {
      responded_.insert(each.id);
      expiries_.push_back({findings::Expiry::What::https, each.id.substr(0, each.id.find('/')), each.renewal_due,
                           each.certificate_expiry});
    }
    out.push_back({each, !has_failed || failed_before.contains(each.id), responded_.contains(each.id)});
    awaits_confirmation_ |= !out.back().is_confirmed;
  }
  return out;
}

}  // namespace holdfast::watch
