#include "ledger/findings/findings.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "ledger/findings/collector.h"

namespace holdfast::findings {
namespace {

/// An empty list must mean that all is well, so whatever cannot be judged is a finding too.
void add_unknowns(Collector& out) {
  if (out.ledger.is_partial()) {
    out.add("unknown.private", Severity::warning, single("", {0, out.ledger.adoptions().front().at}), out.overseers(),
            "Limits and erasures cannot be judged without the log's private parts, which only auditors get.", {});
  }
  const ledger::Incidents& incidents = out.ledger.incidents();
  if (const UnixMillis until = incidents.dropped_until(); until != 0 && out.is_recent(until)) {
    out.add("unknown.history", Severity::warning, single("bound", {0, until}), out.overseers(),
            "There were too many events of one kind, so this list lacks some up to {before}, which the log still has.",
            {{"before", to_rfc3339(until)}, {"cause", "bound"}})
        .id = "unknown.history:bound";
  }
}

std::vector<Finding> collect(const ledger::Ledger& ledger, UnixMillis now, UnixMillis events_since, Access access) {
  Collector out{ledger, *ledger.plan(), ledger.time(now), events_since, access};
  collect_governance(out);
  collect_data(out);
  collect_custody(out);
  collect_releases(out);
  collect_staff(out);
  add_unknowns(out);
  sort(out.found);
  return std::move(out.found);
}

Access access_of(const agreement::Plan& plan, std::string_view name, bool is_suspended = false) {
  const auto party = plan.find_party(name);
  if (!party) return Access::public_parts;
  if (*party == plan.trustee() || (plan.is_auditor(*party) && !is_suspended)) return Access::private_parts;
  if (plan.parties[*party].role != agreement::Role::overseer) return Access::public_parts;
  return Access::totals;
}

}  // namespace

std::string_view to_string(Severity severity) {
  constexpr std::array<std::string_view, 3> kWords{"info", "warning", "critical"};
  return kWords[static_cast<std::size_t>(severity)];
}

std::vector<Finding> list(const ledger::Ledger& ledger, UnixMillis now, std::optional<UnixMillis> events_since) {
  if (!ledger.plan()) return {};
  return collect(ledger, now, events_since.value_or(now - kRecentMs), Access::private_parts);
}

std::vector<Finding> list_for(std::string_view party, const ledger::Ledger& ledger, UnixMillis now) {
  if (!ledger.plan()) return {};
  return collect(ledger, now, now - kRecentMs, access_of(*ledger.plan(), party, !ledger.may_receive(party, now)));
}

bool is_partial_for(std::string_view party, const agreement::Plan& plan) {
  const Access access = access_of(plan, party);
  return access == Access::public_parts || (access == Access::totals && !plan.workloads.empty());
}

boost::json::array to_json(std::span<const Finding> findings) {
  boost::json::array out;
  for (const Finding& each : findings) {
    out.push_back(boost::json::object{{"kind", each.kind},
                                      {"id", each.id},
                                      {"severity", to_string(each.severity)},
                                      {"text", each.text},
                                      {"parties", boost::json::value_from(each.parties)},
                                      {"entries", boost::json::value_from(each.entries)},
                                      {"since", to_rfc3339(each.since)},
                                      {"reported_by", each.reported_by},
                                      {"values", boost::json::value_from(each.values)}});
  }
  return out;
}

}  // namespace holdfast::findings
