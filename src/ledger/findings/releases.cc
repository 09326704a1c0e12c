// Findings about workloads' releases: rehearsals, reads of their code, and sites that fail.
#include "ledger/findings/collector.h"
#include "ledger/modules/workloads.h"

namespace holdfast::findings {
namespace {

void add_held_release(Collector& out, const std::string& name) {
  const auto* const held = out.ledger.held_anywhere(name);
  if (!held) return;
  const ledger::Workloads::Rollout& rollout = *out.ledger.workloads().rollout(name);
  Values values{{"workload", name}, {"version", std::to_string(held->version)}};
  if (rollout.failed == held->version) {
    out.add("upgrade.failed", Severity::warning, single(name, rollout.failure), out.trustee(),
            "Version {version} of workload {workload} failed its rehearsal, so it does not replace what serves.",
            values)
        .reported_by = "gateway";
  } else if (const UnixMillis due = held->at + kHourMs; out.now > due) {
    values["since"] = to_rfc3339(held->at);
    out.add("upgrade.held", Severity::warning, single(name, {0, due}), out.trustee(),
            "Version {version} of workload {workload} has waited for its snapshot or rehearsal since {since}.", values);
  }
}

}  // namespace

void add_failing_ports(std::vector<Finding>& findings, const agreement::Plan& plan,
                       std::span<const FailingPort> ports) {
  for (const FailingPort& each : ports) {
    findings.push_back(make("workload.degraded", Severity::critical,
                            single(each.workload + "/" + each.port + "/" + each.machine, {0, each.since}),
                            {plan.parties[plan.trustee()].name},
                            "Port {port} of workload {workload} on {machine} answers mostly with errors.",
                            {{"workload", each.workload}, {"port", each.port}, {"machine", each.machine}}));
    findings.back().reported_by = "gateway";
  }
  sort(findings);
}

void collect_releases(Collector& out) {
  for (const agreement::Workload& each : out.plan.workloads) add_held_release(out, each.name);
  for (const Incident& each : out.incidents(Kind::release_unrehearsed)) {
    out.add("upgrade.unrehearsed", Severity::warning, each, out.overseers(),
            "The trustee let version {version} of workload {workload} start without passing a rehearsal.",
            {{"workload", each.name}, {"version", std::to_string(each.number)}});
  }
  for (const Incident& each : out.incidents(Kind::code_read)) {
    out.add("code.read", Severity::info, each, {},
            "{party} read code of workload {workload}, last of version {version}.",
            {{"party", each.detail}, {"workload", each.name}, {"version", std::to_string(each.number)}});
  }
}

}  // namespace holdfast::findings
