#include "audit/page/report_workloads.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "audit/page/template.h"
#include "base/plain.h"
#include "base/size_text.h"

namespace holdfast::page {
namespace {

constexpr std::size_t kBlockedTargetsShown = 50;

/// In the units of the agreement's byte limits.
boost::json::array workload_release_rows(const report::Report& report) {
  boost::json::array out;
  for (const report::ModuleChange& each : report.modules) {
    if (!each.is_workload_release()) continue;
    std::vector<std::string> signers;
    signers.reserve(each.signed_by.size());
    for (const std::string& key : each.signed_by) signers.push_back(key.substr(0, key.find('+')));
    out.push_back(boost::json::object{{"at", minute_text(each.at)},
                                      {"workload", each.module},
                                      {"version", each.version},
                                      {"sha256", each.sha256},
                                      {"signers", fmt::format("{}", fmt::join(signers, ", "))},
                                      {"wrong", !each.right},
                                      {"entry", each.entry}});
  }
  return out;
}

boost::json::object workload_start_row(const report::WorkloadStart& start) {
  std::string end;
  if (start.end) {
    end = fmt::format("{} {}", start.end->is_replaced ? "replaced" : "stopped by " + start.end->party + ",",
                      minute_text(start.end->at));
  }
  return {
      {"at", minute_text(start.at)}, {"workload", start.workload}, {"version", start.version},
      {"machine", start.machine},    {"end", std::move(end)},      {"images", boost::json::value_from(start.images)},
      {"wrong", !start.is_valid},    {"earlier", !start.within},   {"entry", start.entry}};
}

boost::json::object endpoint_row(const report::Endpoint& endpoint, std::size_t index) {
  const verify::EndpointTraffic& traffic = endpoint.traffic;
  const report::Party party = endpoint.party.value_or(report::Party{});
  return {{"anchor", endpoint_anchor(index)},
          {"workload", traffic.workload},
          {"name", traffic.name},
          {"agreement", traffic.agreement},
          {"declared", traffic.is_declared},
          {"address", breakable(traffic.address)},
          {"use", breakable(traffic.use)},
          {"to", traffic.audience()},
          {"place", fmt::format("{}", fmt::join(party.countries, ", "))},
          {"abroad", party.abroad},
          {"limit", traffic.limit.text},
          {"connections", traffic.knows_connections() ? with_commas(traffic.connections) : "not visible"},
          {"withheld", traffic.is_withheld},
          {"reserved", size_text(traffic.reserved)},
          {"sent", size_text(traffic.sent)},
          {"received", size_text(traffic.received)},
          {"highest",
           traffic.limit.bytes == 0 || traffic.is_withheld
               ? ""
               : fmt::format("{}, {:.1f} %", size_text(traffic.highest),
                             100 * static_cast<double>(traffic.highest) / static_cast<double>(traffic.limit.bytes))}};
}

boost::json::object blocked_row(const report::BlockedAttempts& blocked) {
  std::vector<std::pair<std::string, std::uint64_t>> sorted(blocked.targets.begin(), blocked.targets.end());
  std::ranges::sort(sorted, [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  });
  boost::json::array targets;
  std::uint64_t others = blocked.others;
  for (const auto& [target, count] : sorted) {
    if (targets.size() < kBlockedTargetsShown) {
      targets.push_back(boost::json::object{{"target", target}, {"count", with_commas(count)}});
    } else {
      verify::add_saturating(others, count);
    }
  }
  return {{"workload", blocked.workload},
          {"withheld", blocked.trace.withheld},
          {"total", counted(blocked.total, "attempt", "attempts")},
          {"first", minute_text(blocked.first)},
          {"last", minute_text(blocked.last)},
          {"targets", std::move(targets)},
          {"others", others == 0 ? "" : with_commas(others)}};
}

boost::json::object output_row(const report::OutputReads& reads) {
  return {{"workload", reads.workload},
          {"readers", fmt::format("{}", fmt::join(reads.readers, ", "))},
          {"times", counted(reads.trace.entries.count(), "time", "times")},
          {"bytes", reads.trace.withheld ? "the size is not visible without the private parts"
                                         : size_text(reads.bytes) + " in all"},
          {"first", minute_text(reads.first)},
          {"last", minute_text(reads.last)}};
}

boost::json::array assurance_rows(const report::Report& report, bool is_enforced) {
  const auto versions = std::ranges::count_if(report.adoptions, &report::Adoption::in_force);
  boost::json::array out;
  for (const report::WorkloadAssurance& each : report.workloads.assurances) {
    if (each.is_enforced != is_enforced) continue;
    const auto& own = each.agreements;
    out.emplace_back(std::ssize(own) < versions ? fmt::format("{} (Version{} {}.)", each.text,
                                                              own.size() == 1 ? "" : "s", fmt::join(own, ", "))
                                                : each.text);
  }
  return out;
}

}  // namespace

std::string endpoint_anchor(std::size_t index) { return fmt::format("endpoint-{}", index + 1); }

std::string minute_text(UnixMillis at) {
  const std::string text = to_rfc3339(at);
  return text.substr(0, 10) + " " + text.substr(11, 5);
}

std::string traffic_text(const verify::EndpointTraffic& traffic) {
  if (!traffic.knows_connections()) return "connections and bytes are not visible without the private parts";
  const std::string connections = traffic.is_logs ? counted(traffic.connections, "read", "reads")
                                                  : counted(traffic.connections, "connection", "connections");
  if (traffic.is_withheld) return connections + "; bytes are not visible without the private parts";
  return fmt::format("{}, {}{} sent", connections,
                     traffic.is_destination() ? size_text(traffic.reserved) + " reserved, " : "",
                     size_text(traffic.sent));
}

boost::json::object workloads_view(const report::Report& report, const NameSource& name_source) {
  const report::Workloads& workloads = report.workloads;
  boost::json::array starts, destinations, ports, logs, blocked, output;
  const auto add = [&](boost::json::array& rows, boost::json::object row, const report::Trace& trace) {
    name_source(row, trace);
    rows.push_back(std::move(row));
  };
  for (const report::WorkloadStart& each : workloads.starts) starts.push_back(workload_start_row(each));
  for (std::size_t i = 0; i < workloads.endpoints.size(); ++i) {
    const report::Endpoint& each = workloads.endpoints[i];
    add(each.traffic.is_logs ? logs : each.traffic.is_port ? ports : destinations, endpoint_row(each, i), each.trace);
  }
  for (const report::BlockedAttempts& each : workloads.blocked) add(blocked, blocked_row(each), each.trace);
  for (const report::OutputReads& each : workloads.output_reads) add(output, output_row(each), each.trace);
  boost::json::object out;
  const auto put = [&out](const std::string& name, boost::json::array rows) {
    out["has_" + name] = !rows.empty();
    out[name] = std::move(rows);
  };
  put("workload_releases", workload_release_rows(report));
  put("starts", std::move(starts));
  put("destinations", std::move(destinations));
  put("ports", std::move(ports));
  put("logs", std::move(logs));
  put("blocked", std::move(blocked));
  put("output", std::move(output));
  put("enforced", assurance_rows(report, true));
  put("promised", assurance_rows(report, false));
  return out;
}

}  // namespace holdfast::page
