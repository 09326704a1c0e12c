#include <boost/json.hpp>
#include <chrono>

#include "ledger/subjects/notices_json.h"
#include "audit/report/countries.h"
#include "audit/report/possible_transfers.h"
#include "audit/report/report.h"
#include "audit/report/staff.h"
#include "audit/verify/replaced_json.h"
#include "audit/verify/skipped_checks.h"

namespace holdfast::report {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kRunsListed = 1000;
constexpr std::size_t kErasuresListed = 10'000;

/// First and last entry of each run; `more_runs` are to be had with --entries.
json::object traced(const Trace& trace) {
  json::array runs;
  trace.entries.each_run([&](std::uint64_t first, std::uint64_t last) {
    if (runs.size() == kRunsListed) return false;
    runs.push_back(json::array{first, last});
    return true;
  });
  const std::uint64_t more = trace.entries.runs() - runs.size();
  return {{"figure", trace.figure}, {"entries", trace.entries.count()}, {"runs", std::move(runs)}, {"more_runs", more}};
}

/// Null for a figure that needs private parts which the reader lacks.
json::value unless_withheld(bool withheld, json::value figure) {
  if (withheld) figure = nullptr;
  return figure;
}

json::object days_json(const Days& days) {
  json::object out;
  for (const auto& [day, count] : days.list()) out[date_from_days(day)] = count;
  return out;
}

json::array strings(const std::vector<std::string>& list) {
  json::array out;
  for (const std::string& each : list) out.emplace_back(each);
  return out;
}

json::object party_json(const Party& party) {
  json::object out{{"name", party.name}};
  if (party.role.empty()) return out;  // the agreement does not know it
  if (!party.legal_name.empty()) out["legal_name"] = party.legal_name;
  if (!party.contact.empty()) out["contact"] = party.contact;
  out["role"] = party.role;
  out["countries"] = strings(party.countries);
  out["owners"] = strings(party.owners);
  if (!party.operated_by.empty()) out["operated_by"] = party.operated_by;
  if (!party.safeguard.empty()) out["safeguard"] = party.safeguard;
  if (!party.key.empty()) out["key"] = party.key;
  return out;
}

json::object flow_json(const Flow& flow) {
  json::array items;
  for (const Item& item : flow.items) {
    items.push_back(json::object{
        {"collection", item.collection}, {"field", item.field}, {"category", item.category}, {"form", item.form}});
  }
  return {{"flow", flow.name},
          {"to", flow.to},
          {"agreement", flow.agreement},
          {"use", flow.use},
          {"method", flow.sums ? "aggregates over all subjects, with noise, on the recipient's request over mutual TLS"
                               : "one subject per release, on the recipient's request over mutual TLS"},
          {"gives", std::move(items)},
          {"limits", strings(flow.limits)},
          {"releases", flow.releases},
          {"records", unless_withheld(flow.trace.withheld, flow.records)},
          {"groups", flow.groups},
          {"bytes", unless_withheld(flow.trace.withheld, flow.bytes)},
          {"subjects", unless_withheld(flow.trace.withheld, flow.subjects.count())},
          {"first", to_rfc3339(flow.first)},
          {"last", to_rfc3339(flow.last)},
          {"releases_by_day", days_json(flow.days)},
          {"contained", flow.contained.entries.count()},
          {"from", traced(flow.trace)},
          {"contained_from", traced(flow.contained)}};
}

json::object recipient_json(const Report& report, const Recipient& recipient) {
  const auto figures = [&](const auto& sum) {
    json::array out;
    for (const std::size_t i : sum.flows) out.emplace_back(report.flows[i].trace.figure);
    for (const std::size_t i : sum.disclosures) out.emplace_back(report.disclosures[i].trace.figure);
    for (const std::size_t i : sum.endpoints) out.emplace_back(report.workloads.endpoints[i].trace.figure);
    return out;
  };
  // The bytes that a workload sends cannot be counted as people.
  const auto subjects = [](const auto& sum) {
    return unless_withheld(sum.withheld || !sum.endpoints.empty(), sum.subjects);
  };
  json::array categories;
  for (const Reached& reached : recipient.categories) {
    categories.push_back(json::object{{"category", reached.category},
                                      {"forms", strings(reached.forms)},
                                      {"subjects", subjects(reached)},
                                      {"releases", reached.releases},
                                      {"figures", figures(reached)}});
  }
  return {{"party", party_json(recipient.party)},
          {"abroad", recipient.party.abroad},
          {"subjects", subjects(recipient)},
          {"releases", recipient.releases},
          {"records", unless_withheld(recipient.withheld, recipient.records)},
          {"bytes", unless_withheld(recipient.withheld, recipient.bytes)},
          {"categories", std::move(categories)},
          {"figures", figures(recipient)}};
}

json::object country_json(const Report& report, const Country& country) {
  return {{"country", country.code},
          {"abroad", country.abroad},
          {"parties", strings(parties_of(report, country))},
          {"releases", country.releases},
          {"exports_and_links", handovers_of(report, country)},
          {"exact_counts", counts_of(report, country)},
          {"subjects", unless_withheld(country.withheld, country.subjects)},
          {"records", unless_withheld(country.withheld, country.records)},
          {"bytes", unless_withheld(country.withheld, country.bytes)},
          {"has_workload_traffic", !country.endpoints.empty()}};
}

json::object disclosure_json(const Report& report, const Disclosure& disclosure) {
  json::array learned;
  for (const auto& [name, item] : disclosure.learned) {
    json::object one{{"name", name}, {"category", item.category}, {"form", item.form}};
    if (!item.field.empty()) {
      one["collection"] = item.collection;
      one["field"] = item.field;
    }
    learned.push_back(std::move(one));
  }
  return {{"channel", disclosure.channel},
          {"party", party_json(disclosure.party)},
          {"abroad", disclosure.party.abroad},
          {"flow", disclosure.flow ? report.flows[*disclosure.flow].name : ""},
          {"agreement", disclosure.agreement},
          {"learned", std::move(learned)},
          {"subjects", unless_withheld(disclosure.trace.withheld, disclosure.subjects.count())},
          {"first", to_rfc3339(disclosure.first)},
          {"last", to_rfc3339(disclosure.last)},
          {"from", traced(disclosure.trace)}};
}

json::object channel_json(const StandingChannel& channel) {
  json::object out{
      {"channel", channel.channel}, {"does", channel.does}, {"agreements", json::value_from(channel.agreements)}};
  out["carries"] = json::value_from(channel.carries);
  if (channel.party) {
    out["party"] = party_json(*channel.party);
    out["abroad"] = channel.party->abroad;
  }
  return out;
}

json::object restore_json(const Restore& restore) { return {{"entry", restore.entry}, {"at", to_rfc3339(restore.at)}}; }

json::object refusal_json(const Refusal& refusal) {
  return {{"party", party_json(refusal.party)},
          {"operation", refusal.operation},
          {"flow", refusal.flow},
          {"use", refusal.use},
          {"categories", strings(refusal.categories)},
          {"reason", refusal.reason},
          {"requests", refusal.requests},
          {"first", to_rfc3339(refusal.first)},
          {"last", to_rfc3339(refusal.last)},
          {"requests_by_day", days_json(refusal.days)},
          {"from", traced(refusal.trace)}};
}

json::object rights_json(const Rights& rights, bool partial) {
  json::array erasures;
  for (const Erasure& erasure : rights.erasures) {
    if (erasures.size() == kErasuresListed) break;
    json::object one{{"asked_entry", erasure.asked_entry}, {"asked", to_rfc3339(erasure.asked_at)}};
    if (erasure.done_entry) {
      one["done_entry"] = *erasure.done_entry;
      one["done"] = to_rfc3339(erasure.done_at);
      one["took_ms"] = erasure.done_at - erasure.asked_at;
    }
    erasures.push_back(std::move(one));
  }
  const std::uint64_t more = rights.erasures.size() - erasures.size();
  json::array passed_on;
  for (const PassedOn& each : rights.passed_on) {
    passed_on.push_back(json::object{{"party", party_json(each.party)},
                                     {"abroad", each.party.abroad},
                                     {"subjects", unless_withheld(each.trace.withheld, each.subjects.count())},
                                     {"bytes", unless_withheld(each.trace.withheld, each.bytes)},
                                     {"from", traced(each.trace)}});
  }
  return {{"exports", json::object{{"bytes", unless_withheld(rights.exported.withheld, rights.export_bytes)},
                                   {"from", traced(rights.exported)},
                                   {"passed_on", std::move(passed_on)}}},
          {"restrictions", json::object{{"from", traced(rights.restricted)}}},
          {"restrictions_lifted", json::object{{"from", traced(rights.unrestricted)}}},
          {"objections", json::object{{"from", traced(rights.objected)}}},
          {"consents", json::object{{"from", traced(rights.consented)}}},
          {"choices_withdrawn", json::object{{"from", traced(rights.withdrawn)}}},
          {"erasures_asked", json::object{{"from", traced(rights.asked)}}},
          {"erasures_done", json::object{{"from", traced(rights.done)}}},
          {"erasures", unless_withheld(partial, std::move(erasures))},
          {"more_erasures", unless_withheld(partial, more)}};
}

json::array changes_json(const Report& report) {
  json::array out;
  for (const Adoption& adoption : report.adoptions) {
    out.push_back(json::object{{"entry", adoption.entry},
                               {"kind", "agreement.adopted"},
                               {"at", to_rfc3339(adoption.at)},
                               {"name", adoption.name},
                               {"version", adoption.version},
                               {"sha256", adoption.sha256},
                               {"adopted_by", adoption.party},
                               {"signed_by", strings(adoption.signed_by)},
                               {"right", adoption.in_force},
                               {"in_period", adoption.within}});
  }
  for (const ModuleChange& change : report.modules) {
    json::object row{{"entry", change.entry},   {"kind", change.kind},     {"at", to_rfc3339(change.at)},
                     {"module", change.module}, {"sha256", change.sha256}, {"by", change.party},
                     {"right", change.right}};
    if (change.is_workload) row["workload"] = change.module;
    if (change.version > 0) row["version"] = change.version;
    if (!change.statement.empty()) row["statement"] = change.statement;
    if (!change.signed_by.empty()) row["signed_by"] = strings(change.signed_by);
    out.push_back(std::move(row));
  }
  for (const Upkeep& doing : report.upkeep) {
    out.push_back(
        json::object{{"entry", doing.entry}, {"kind", doing.kind}, {"at", to_rfc3339(doing.at)}, {"what", doing.text}});
  }
  return out;
}

json::object evidence_json(const Report& report) {
  const verify::Report& evidence = report.evidence;
  json::array findings, not_checked;
  for (const auto& [name, text] : verify::skipped_checks(evidence)) {
    not_checked.push_back(json::object{{"check", name}, {"text", text}});
  }
  for (const verify::Finding& finding : evidence.findings) {
    json::object one{{"code", finding.slug}, {"detail", finding.text}};
    if (finding.index) one["entry"] = *finding.index;
    findings.push_back(std::move(one));
  }
  constexpr std::string_view kVerdicts[] = {"good", "nothing proven", "violations", "inconsistent"};
  return {{"verdict", report.is_partly_checked() ? std::string_view("partly checked")
                                                 : kVerdicts[static_cast<std::size_t>(evidence.verdict)]},
          {"not_checked", std::move(not_checked)},
          {"warnings", strings(evidence.warnings)},
          {"origin", evidence.checkpoint.origin},
          {"size", evidence.checkpoint.size},
          {"root", to_base64(evidence.checkpoint.root.view())},
          {"key", evidence.log_key},
          {"findings_total", evidence.findings_total},
          {"findings", std::move(findings)}};
}

template <class List, class Make>
json::array each(const List& list, const Make& make) {
  json::array out;
  for (const auto& one : list) out.push_back(make(one));
  return out;
}

json::value time_or_null(UnixMillis at) { return at == 0 ? json::value() : json::value(to_rfc3339(at)); }

json::object staff_ticket_json(const StaffTicket& staff) {
  return {{"access", staff.has_rights ? "rights" : "port"},
          {"engineer", unless_withheld(staff.engineer.empty(), json::string(staff.engineer))},
          {"countries", strings(staff.party.countries)},
          {"abroad", staff.party.abroad},
          {"minutes", staff.lasts.count()},
          {"approved", time_or_null(staff.approved)},
          {"granted", time_or_null(staff.granted)},
          {"rights_ended", time_or_null(staff.rights_ended)},
          {"sign_ins", staff.sign_ins},
          {"last_sign_in", time_or_null(staff.last_sign_in)}};
}

json::object rights_check_json(const RightsCheck& check) {
  return {{"entry", check.entry},
          {"at", to_rfc3339(check.at)},
          {"workload", check.workload},
          {"result", check.result},
          {"right", check.is_valid}};
}

json::array uncounted_administrators_json(const Report& report) {
  json::array out;
  for (const auto& [workload, until] : uncounted_administrators(report, report.period.from))
    out.push_back(json::object{{"workload", workload}, {"until", time_or_null(until.value_or(0))}});
  return out;
}

json::object ticket_json(const Ticket& ticket, bool partial) {
  json::object out{{"ticket", ticket.number},
                   {"flow", ticket.flow},
                   {"party", ticket.party},
                   {"purpose", ticket.purpose},
                   {"state", ticket.state},
                   {"asked", to_rfc3339(ticket.asked)},
                   {"until", to_rfc3339(ticket.until)},
                   {"signed_by", strings(ticket.signed_by)},
                   {"reason", ticket.reason},
                   {"subjects", unless_withheld(partial, ticket.subjects)},
                   {"subjects_at_most", ticket.subjects_most},
                   {"releases", unless_withheld(partial, ticket.releases)}};
  if (ticket.is_for_workload()) {
    out["workload"] = ticket.flow;
    if (ticket.staff) out["staff"] = staff_ticket_json(*ticket.staff);
    if (ticket.is_for_code) out["code"] = true;
    if (!ticket.staff) out["reads"] = ticket.reads;
    out["subjects"] = nullptr;  // The output can be about anybody.
  }
  return out;
}

json::object start_json(const WorkloadStart& start) {
  json::object out{{"entry", start.entry},     {"at", to_rfc3339(start.at)}, {"workload", start.workload},
                   {"version", start.version}, {"sha256", start.sha256},     {"images", strings(start.images)},
                   {"machine", start.machine}, {"right", start.is_valid},    {"in_period", start.within}};
  if (start.end) {
    out["end"] = json::object{{"entry", start.end->entry},
                              {"at", to_rfc3339(start.end->at)},
                              {"by", start.end->party},
                              {"how", start.end->is_replaced ? "replaced" : "stopped"}};
  }
  return out;
}

json::object endpoint_json(const Endpoint& endpoint) {
  json::object out = verify::traffic_json(endpoint.traffic);
  if (endpoint.party) {
    out["party"] = party_json(*endpoint.party);
    out["abroad"] = endpoint.party->abroad;
  }
  out["from"] = traced(endpoint.trace);
  return out;
}

json::object blocked_json(const BlockedAttempts& blocked) {
  const bool withheld = blocked.trace.withheld;
  return {{"workload", blocked.workload},
          {"attempts", unless_withheld(withheld, blocked.total)},
          {"targets", unless_withheld(withheld, json::value_from(blocked.targets))},
          {"other_attempts", unless_withheld(withheld, blocked.others)},
          {"first", to_rfc3339(blocked.first)},
          {"last", to_rfc3339(blocked.last)},
          {"from", traced(blocked.trace)}};
}

json::object output_reads_json(const OutputReads& reads) {
  return {{"workload", reads.workload},
          {"by", json::value_from(reads.readers)},
          {"reads", reads.trace.entries.count()},
          {"bytes", unless_withheld(reads.trace.withheld, reads.bytes)},
          {"first", to_rfc3339(reads.first)},
          {"last", to_rfc3339(reads.last)},
          {"from", traced(reads.trace)}};
}

json::object assurance_json(const WorkloadAssurance& assurance) {
  return {{"enforced", assurance.is_enforced},
          {"text", assurance.text},
          {"agreements", json::value_from(assurance.agreements)}};
}

json::object workloads_json(const Report& report) {
  json::array releases, destinations, ports, logs;
  for (const ModuleChange& change : report.modules) {
    if (!change.is_workload_release()) continue;
    releases.push_back(json::object{{"entry", change.entry},
                                    {"at", to_rfc3339(change.at)},
                                    {"workload", change.module},
                                    {"version", change.version},
                                    {"sha256", change.sha256},
                                    {"signed_by", strings(change.signed_by)},
                                    {"right", change.right}});
  }
  for (const Endpoint& endpoint : report.workloads.endpoints) {
    const verify::EndpointTraffic& traffic = endpoint.traffic;
    (traffic.is_logs ? logs : traffic.is_port ? ports : destinations).push_back(endpoint_json(endpoint));
  }
  return {{"releases", std::move(releases)},
          {"starts", each(report.workloads.starts, start_json)},
          {"destinations", std::move(destinations)},
          {"ports", std::move(ports)},
          {"logs", std::move(logs)},
          {"blocked", each(report.workloads.blocked, blocked_json)},
          {"output_reads", each(report.workloads.output_reads, output_reads_json)},
          {"assurances", each(report.workloads.assurances, assurance_json)}};
}

json::object report_json(const Report& report) {
  const bool partial = report.evidence.partial;
  json::object period;
  if (report.period.from != Period{}.from) period["from"] = to_rfc3339(report.period.from);
  if (report.period.until != Period{}.until) period["until"] = to_rfc3339(report.period.until);
  period["evidence_from"] = to_rfc3339(report.evidence_from);
  period["evidence_until"] = to_rfc3339(report.evidence_until);
  period["entries"] = report.entries;
  period["covered"] = !report.ends_before_period() && !report.begins_after_period();
  if (report.first_entry) period["first_entry"] = *report.first_entry;
  if (report.last_entry) period["last_entry"] = *report.last_entry;
  return {
      {"report", 1},
      {"agreement", report.agreement},
      {"subjects_country", report.subjects_country},
      {"home", report.home},
      {"trustee", report.trustee},
      {"period", std::move(period)},
      {"evidence", evidence_json(report)},
      {"restores", each(report.restores, restore_json)},
      {"recipients", each(report.recipients, [&](const Recipient& one) { return recipient_json(report, one); })},
      {"countries", each(report.countries, [&](const Country& one) { return country_json(report, one); })},
      {"flows", each(report.flows, flow_json)},
      {"disclosures", each(report.disclosures, [&](const Disclosure& one) { return disclosure_json(report, one); })},
      {"channels", each(report.channels, channel_json)},
      {"refusals", each(report.refusals, refusal_json)},
      {"ends", each(report.ends,
                    [](const End& one) {
                      return json::object{{one.what, one.name}, {"until", one.until}, {"ended", one.ended}};
                    })},
      {"emergencies", each(report.emergencies,
                           [](const Emergency& one) {
                             return json::object{{"entry", one.entry},
                                                 {"flow", one.flow},
                                                 {"purpose", one.purpose},
                                                 {"order", one.sha256},
                                                 {"since", to_rfc3339(one.since)},
                                                 {"until", to_rfc3339(one.until)},
                                                 {"signed_by", strings(one.signed_by)},
                                                 {"releases", one.releases},
                                                 {"reviewed", !one.reviewed_by.empty()},
                                                 {"reviewed_by", strings(one.reviewed_by)},
                                                 {"review", one.review}};
                           })},
      {"tickets", each(report.tickets, [&](const Ticket& one) { return ticket_json(one, partial); })},
      {"notices", unless_withheld(partial, ledger::backlogs_json(report.evidence.notices))},
      {"erasure_outcomes", unless_withheld(partial, ledger::outcomes_json(report.evidence.outcomes))},
      {"witnesses", json::value_from(report.evidence.cosigned_by)},
      {"replaced_keys", verify::replaced_keys_json(report.evidence)},
      {"changes", changes_json(report)},
      {"deposits", each(report.deposits,
                        [](const Deposit& one) {
                          return json::object{{"collection", one.collection},
                                              {"party", party_json(one.party)},
                                              {"records", unless_withheld(one.is_withheld(), one.records)},
                                              {"first", to_rfc3339(one.first)},
                                              {"last", to_rfc3339(one.last)},
                                              {"from", traced(one.trace)}};
                        })},
      {"handled", each(report.handled,
                       [](const Deposit& one) {
                         return json::object{{"what", one.what},
                                             {"collection", one.collection},
                                             {"party", party_json(one.party)},
                                             {one.what == "listed" ? "subjects" : "records",
                                              unless_withheld(one.is_withheld(), one.records)},
                                             {"first", to_rfc3339(one.first)},
                                             {"last", to_rfc3339(one.last)},
                                             {"from", traced(one.trace)}};
                       })},
      {"retention", each(report.sweeps,
                         [](const Sweep& one) {
                           return json::object{{"collection", one.collection},
                                               {"records", one.records},
                                               {"subjects", one.subjects},
                                               {"from", traced(one.trace)}};
                         })},
      {"rights", rights_json(report.rights, partial)},
      {"sign_ins", json::object{{"parties", json::object{{"from", traced(report.sign_ins.parties)}}},
                                {"subjects", json::object{{"from", traced(report.sign_ins.subjects)}}}}},
      {"limits", unless_withheld(report.limits_withheld, each(report.limits,
                                                              [](const LimitUse& one) {
                                                                return json::object{
                                                                    {"name", one.name},
                                                                    {"text", one.text},
                                                                    {"amount", one.amount},
                                                                    {"rolling", one.rolling},
                                                                    {"flows", strings(one.flows)},
                                                                    {"highest", one.highest},
                                                                    {"highest_at", to_rfc3339(one.highest_at)},
                                                                    {"spent_by_day", days_json(one.days)}};
                                                              }))},
      {"not_listed", report.not_listed}};
}

}  // namespace

std::string to_json(const Report& report) {
  json::object out = report_json(report);
  out["custody"] = report.custody;
  out["attention"] = report.attention;
  if (const auto possible = possible_transfers(report, report.period.from); !possible.empty())
    out["possible_transfers"] = json::value_from(possible);
  if (!report.exposure.waivers.empty()) out["waivers"] = json::value_from(report.exposure.waivers);
  if (report.has_workloads()) out["workloads"] = workloads_json(report);
  if (json::array uncounted = uncounted_administrators_json(report); !uncounted.empty())
    out["uncounted_administrators"] = std::move(uncounted);
  if (!report.staff.checks.empty()) out["rights_checks"] = each(report.staff.checks, rights_check_json);
  return json::serialize(out);
}

}  // namespace holdfast::report
