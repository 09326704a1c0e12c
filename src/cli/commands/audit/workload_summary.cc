#include "cli/commands/audit/workload_summary.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "agreement/checks/workload_channels.h"
#include "analysis/abroad.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "ledger/modules/workloads.h"

namespace holdfast::cli {
namespace {

void print_endpoint_traffic(const verify::EndpointTraffic& row) {
  const std::string to = row.audience().empty() ? "an unknown party" : row.audience();
  if (row.is_logs) {
    print_line(fmt::format("    {}, logs by ticket{} to {} under version {}", row.workload,
                           row.is_declared ? "" : " (not agreed)", to, row.agreement));
    return print_line(fmt::format("        {}; {}", counted(row.connections, "read", "reads"),
                                  row.is_withheld ? "bytes are private" : size_text(row.sent)));
  }
  print_line(fmt::format("    {}, {} {} ({}) to {} under version {}", row.workload, row.kind(), row.name,
                         row.is_declared ? row.address : "not agreed", to, row.agreement));
  if (!row.knows_connections()) return print_line("        connections and bytes are private");
  const std::string connections = counted(row.connections, "connection", "connections");
  if (row.is_withheld) return print_line(fmt::format("        {}; bytes are private", connections));
  print_line(fmt::format("        {}; {}{} sent, {} received{}", connections,
                         row.is_port ? "" : size_text(row.reserved) + " reserved, ", size_text(row.sent),
                         size_text(row.received), row.is_declared ? "; limit " + row.limit.text : ""));
}

}  // namespace

void WorkloadSummary::note_origins(const ledger::Ledger& ledger) {
  if (!ledger.plan()) return;
  const agreement::Plan& plan = *ledger.plan();
  for (const agreement::Channel& channel : plan.channels) {
    if (const agreement::BrowserOrigin* each = browser_origin_of(plan, channel))
      origins_.emplace(plan.workloads[channel.workload.value_or(0)].name, each->origin, plan.parties[each->party].name);
  }
}

void WorkloadSummary::print_staff() const {
  for (const std::string& workload : uncounted_)
    print_line(fmt::format("    {}, administrators: they need no ticket, and what they read is not counted", workload));
  if (!has_staff_ && rights_.empty()) return;
  using Rights = evidence::WorkloadRights;
  const std::uint64_t unticketed = rights(Rights::kUnticketed);
  print_line(fmt::format("    staff: {} of rights, {} to a staff port; {} found with rights but no ticket",
                         counted(rights(Rights::kGranted), "grant", "grants"),
                         counted(rights(Rights::kSignedIn), "sign-in", "sign-ins"),
                         unticketed == 0 ? "no account" : counted(unticketed, "account", "accounts")));
}

std::uint64_t WorkloadSummary::rights(std::string_view result) const {
  const auto found = rights_.find(result);
  return found == rights_.end() ? 0 : found->second;
}

void WorkloadSummary::on_entry(std::uint64_t /*index*/, const evidence::Entry& entry, const ledger::Ledger& before) {
  if (std::holds_alternative<evidence::AgreementAdopted>(entry.event)) note_origins(before);
  if (!ledger::is_about_workload(entry.event)) return;
  has_workloads_ = true;
  if (verify::TrafficCounter::counts(entry) && !traffic_.add(entry, before)) ++not_listed_;
  if (std::holds_alternative<evidence::WorkloadAccessed>(entry.event)) ++accesses_;
  if (const auto* const event = std::get_if<evidence::WorkloadRights>(&entry.event); event && before.admit(entry))
    ++rights_[event->result];
  if (const auto* checked = std::get_if<evidence::WorkloadChecked>(&entry.event)) {
    ++checks_;
    if (checked->result != "passed") ++failed_checks_;
  }
  const auto* blocked = std::get_if<evidence::WorkloadBlocked>(&entry.event);
  if (!blocked) return;
  ++blocked_entries_;
  are_attempts_withheld_ = are_attempts_withheld_ || entry.is_withheld();
  for (const std::uint64_t count : blocked->counts) verify::add_saturating(blocked_attempts_, count);
}

void WorkloadSummary::on_end(const ledger::Ledger& ledger) {
  note_origins(ledger);
  has_workloads_ = has_workloads_ || !ledger.workloads().empty();
  if (!ledger.plan()) return;
  for (const agreement::Workload& workload : ledger.plan()->workloads) {
    has_staff_ = has_staff_ || workload.staff;
    if (analysis::has_uncounted_administrators(workload)) uncounted_.insert(workload.name);
  }
}

boost::json::object WorkloadSummary::to_json() const {
  boost::json::array destinations, ports, logs;
  for (const verify::EndpointTraffic& row : traffic_.rows()) {
    (row.is_logs ? logs : row.is_port ? ports : destinations).push_back(verify::traffic_json(row));
  }
  boost::json::object out{
      {"destinations", std::move(destinations)},
      {"ports", std::move(ports)},
      {"logs", std::move(logs)},
      {"checks", checks_},
      {"failed_checks", failed_checks_},
      {"blocked_attempts", are_attempts_withheld_ ? boost::json::value() : boost::json::value(blocked_attempts_)},
      {"blocked_entries", blocked_entries_},
      {"not_listed", not_listed_}};
  if (accesses_ > 0) out["accesses"] = accesses_;
  if (!uncounted_.empty()) out["uncounted_administrators"] = boost::json::value_from(uncounted_);
  if (has_staff_ || !rights_.empty()) {
    out["staff"] = boost::json::object{{"grants", rights(evidence::WorkloadRights::kGranted)},
                                       {"sign_ins", rights(evidence::WorkloadRights::kSignedIn)},
                                       {"unticketed", rights(evidence::WorkloadRights::kUnticketed)}};
  }
  boost::json::array origins;
  for (const auto& [workload, origin, to] : origins_)
    origins.push_back(boost::json::object{{"workload", workload}, {"origin", origin}, {"to", to}});
  if (!origins.empty()) out["origins"] = std::move(origins);
  return out;
}

void WorkloadSummary::print() const {
  if (empty()) return;
  print_line("\nWorkloads, in the entries that this run checked:");
  for (const verify::EndpointTraffic& row : traffic_.rows()) print_endpoint_traffic(row);
  if (traffic_.rows().empty()) print_line("    no connections");
  for (const auto& [workload, origin, to] : origins_) {
    print_line(fmt::format("    {}, origin {} to {}", workload, origin, to));
    print_line("        not counted: browsers send there directly");
  }
  if (not_listed_ > 0) print_line("    not listed: " + counted(not_listed_, "more entry", "more entries"));
  print_line(are_attempts_withheld_ ? fmt::format("    blocked attempts in {}; their number is private",
                                                  counted(blocked_entries_, "entry", "entries"))
                                    : "    " + counted(blocked_attempts_, "blocked attempt", "blocked attempts"));
  print_staff();
  if (accesses_ > 0)
    print_line("    " + counted(accesses_, "command or data load", "commands or data loads") + " by the trustee");
  if (checks_ > 0) {
    print_line(fmt::format("    {} of a cluster's border by the trustee; {}", counted(checks_, "check", "checks"),
                           failed_checks_ > 0 ? with_commas(failed_checks_) + " FAILED" : "none failed"));
  }
  print_line("    Blocked attempts include failed connections, refused clients and each name lookup.");
  print_line("    \"Sent\" is a lower bound. For a destination, \"reserved\" is the upper bound.");
  print_line("    The gateway logs totals once a minute, and an instance that crashes never reports its last minute.");
}

}  // namespace holdfast::cli
