#include "cli/commands/agreement/show_workloads.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "agreement/party_names.h"
#include "analysis/assurances.h"
#include "audit/page/workload_rows.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

json::object agreed_https_json(const agreement::Plan& plan, const agreement::HttpsTerms& https) {
  json::array origins;
  for (const agreement::BrowserOrigin& each : https.origins)
    origins.push_back(json::object{{"origin", each.origin}, {"to", plan.parties[each.party].name}, {"use", each.use}});
  json::object out{{"hosts", json::value_from(https.hosts)},
                   {"origins", std::move(origins)},
                   {"report_only", https.is_report_only},
                   {"isolated", https.is_isolated},
                   {"app_redirects", json::value_from(https.app_redirects)}};
  if (https.has_external_links) out["external_links"] = true;
  if (!https.staff_paths.empty()) out["staff_paths"] = json::value_from(https.staff_paths);
  return out;
}

json::object ticket_access_json(const agreement::Plan& plan, const agreement::LogAccess& access) {
  return {{"to", json::value_from(names_of(plan, access.readers))},
          {"use", access.use},
          {"approved_by", plan.parties[access.request.approver].name},
          {"at_most_s", access.request.at_most.count()}};
}

json::object agreed_staff_json(const agreement::Plan& plan, const agreement::StaffAccess& staff) {
  json::object out = ticket_access_json(plan, staff);
  out["rights"] = staff.has_rights ? "mirror" : "none";
  if (!staff.has_rights) return out;
  out["except"] = json::value_from(staff.except);
  out["confirm_within_s"] = staff.confirm_within.count();
  return out;
}

json::object agreed_workload_json(const agreement::Plan& plan, const agreement::Workload& workload) {
  json::array collects, destinations, ports;
  for (const agreement::FieldIndex each : workload.collects) collects.emplace_back(plan.collected[each].category);
  for (const agreement::Destination& each : workload.destinations) {
    destinations.push_back(json::object{{"name", each.name},
                                        {"host", each.host},
                                        {"port", each.port},
                                        {"protocol", to_string(each.protocol)},
                                        {"party", plan.parties[each.party].name},
                                        {"use", each.use},
                                        {"limit", each.limit.text}});
  }
  for (const agreement::PublishedPort& each : workload.ports) {
    json::object one{{"name", each.name},
                     {"port", each.port},
                     {"to", each.party ? plan.parties[*each.party].name : "subjects"},
                     {"from", json::value_from(each.from)},
                     {"limit", each.limit.text}};
    if (each.is_staff) one["to"] = "staff";
    if (!each.use.empty()) one["use"] = each.use;
    if (each.proxy_protocol) one["proxy_protocol"] = true;
    if (each.https) one["https"] = agreed_https_json(plan, *each.https);
    ports.push_back(std::move(one));
  }
  json::object out{{"name", workload.name},
                   {"runs_as", plan.parties[workload.party].name},
                   {"collects", std::move(collects)},
                   {"destinations", std::move(destinations)},
                   {"ports", std::move(ports)}};
  if (workload.is_kubernetes) out["runs_on"] = "kubernetes";
  if (workload.answers_all_names) out["dns"] = "answer-all";
  if (workload.has_release_status && !workload.is_kubernetes) out["release_status"] = "operator";
  if (const auto& terms = workload.snapshots) {
    json::object snapshots{{"every_s", terms->every.count()}, {"keep_s", terms->keep.count()}};
    if (terms->keeps_last) snapshots["keep_last"] = true;
    if (terms->test_every.count() != 0) snapshots["test_every_s"] = terms->test_every.count();
    out["snapshots"] = std::move(snapshots);
  }
  if (workload.logs) out["logs"] = ticket_access_json(plan, *workload.logs);
  if (workload.code) out["code"] = ticket_access_json(plan, *workload.code);
  if (workload.staff) out["staff"] = agreed_staff_json(plan, *workload.staff);
  return out;
}

}  // namespace

void print_agreed_workloads(const agreement::Plan& plan) {
  if (plan.workloads.empty()) return;
  print_line("\nworkloads");
  for (const agreement::Workload& workload : plan.workloads) {
    print_line(fmt::format("  {:16} {}", workload.name, page::workload_summary(plan, workload)));
    for (const page::EndpointRow& row : page::endpoint_rows(plan, workload)) {
      print_line(fmt::format("  {:16}   {} {}: {}, to {}{}{}; {}{}", "", row.kind, row.name, row.where, row.to,
                             row.use.empty() ? "" : " for ", row.use, row.is_limited ? "at most " : "", row.limit));
    }
  }
  print_line("\nassurances");
  for (const analysis::Assurance& each : analysis::workload_assurances(plan)) print_line("  " + each.text);
}

void add_agreed_workloads(const agreement::Plan& plan, json::object& out) {
  if (plan.workloads.empty()) return;
  json::array workloads, assurances;
  for (const agreement::Workload& workload : plan.workloads) workloads.push_back(agreed_workload_json(plan, workload));
  for (const analysis::Assurance& each : analysis::workload_assurances(plan)) {
    assurances.push_back(json::object{{"enforced", each.is_enforced}, {"text", each.text}});
  }
  out["workloads"] = std::move(workloads);
  out["assurances"] = std::move(assurances);
}

}  // namespace holdfast::cli
