// Counts the entries about confined workloads.
#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/channels.h"
#include "analysis/assurances.h"
#include "audit/report/counter.h"
#include "base/plain.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::report {
namespace {

/// These bound the report's memory, whatever a gateway logs.
constexpr std::size_t kStartsMax = 4096, kWorkloadRowsMax = 256, kAttemptsListedMax = 1000, kAssurancesMax = 16'384;

/// Each category that the workload holds, with each form in which it holds it.
std::set<std::pair<std::string, std::string>> holdings_of(const agreement::Plan& plan, const std::string& name) {
  std::set<std::pair<std::string, std::string>> out;
  const agreement::Workload* workload = plan.find_workload(name);
  if (!workload) return out;
  for (const agreement::Datum& datum : *workload->holds) {
    out.emplace(category_of(plan, datum), datum.level == agreement::Level::aggregate ? "aggregate" : datum.form.text());
  }
  return out;
}

}  // namespace

void Counter::add_assurances(const agreement::Plan& plan) {
  std::vector<WorkloadAssurance>& rows = report_.workloads.assurances;
  if (newest_at_ < options_.period.from) {  // The earlier versions ended before the period.
    rows.clear();
    assurances_.clear();
  }
  if (plan.workloads.empty()) return;  // A mirror alone appears among the standing channels.
  for (analysis::Assurance& each : analysis::workload_assurances(plan)) {
    if (rows.size() == kAssurancesMax && !assurances_.contains(each.text)) continue;
    const auto [place, fresh] = assurances_.try_emplace(each.text, rows.size());
    if (fresh) rows.push_back({each.is_enforced, std::move(each.text), {}});
    rows[place->second].agreements.insert(plan.version);
  }
}

void Counter::end_instance(const Heard& heard, std::vector<WorkloadStart>::iterator instance) {
  if (heard.entry.at < options_.period.from) {
    report_.workloads.starts.erase(instance);
    return;
  }
  const bool is_replaced = std::holds_alternative<evidence::WorkloadStarted>(heard.entry.event);
  instance->end = {heard.index, heard.entry.at, heard.entry.party, is_replaced};
}

void Counter::count(const Heard& heard, const evidence::WorkloadStarted& started) {
  if (heard.entry.at >= options_.period.until) return;
  std::vector<WorkloadStart>& rows = report_.workloads.starts;
  const bool is_valid = heard.before.admit(heard.entry).has_value();
  if (is_valid) {
    const auto replaced = std::ranges::find_if(rows, [&](const WorkloadStart& row) {
      return row.is_valid && !row.end && row.machine == started.machine && row.workload == started.workload;
    });
    if (replaced != rows.end()) end_instance(heard, replaced);
  } else if (!heard.within) {
    return;
  }
  if (rows.size() == kStartsMax) {
    ++report_.not_listed;
    return;
  }
  WorkloadStart& row = rows.emplace_back();
  row.entry = heard.index;
  row.at = heard.entry.at;
  row.workload = verify::bounded_text(started.workload);
  row.machine = verify::bounded_text(started.machine);
  row.version = started.version;
  row.sha256 = to_hex(started.hash.view());
  for (std::size_t i = 0; i < std::min(started.images.size(), sealed::kClusterImagesMax); ++i) {
    row.images.push_back(sealed::image_digest_text(started.images[i]));
  }
  row.is_valid = is_valid;
  row.within = heard.within;
}

void Counter::count(const Heard& heard, const evidence::WorkloadStopped& stopped) {
  if (heard.entry.at >= options_.period.until || !heard.before.admit(heard.entry)) return;
  std::vector<WorkloadStart>& rows = report_.workloads.starts;
  const auto row = std::ranges::lower_bound(rows, stopped.instance, {}, &WorkloadStart::entry);
  if (row != rows.end() && row->entry == stopped.instance) end_instance(heard, row);
}

void Counter::count_traffic(const Heard& heard) {
  if (!heard.within) return;
  const auto place = traffic_.add(heard.entry, heard.before);
  if (!place) {
    ++report_.not_listed;
    return;
  }
  std::vector<Endpoint>& rows = report_.workloads.endpoints;
  if (*place == rows.size()) {
    const verify::EndpointTraffic& traffic = traffic_.rows()[*place];
    Endpoint& row = rows.emplace_back();
    // Entries that name an endpoint or a party which was not agreed get a figure of their own.
    row.trace = traced(fmt::format("{}:{}:{}@{}{}", traffic.kind(), traffic.workload,
                                   traffic.is_logs ? traffic.to : traffic.name, traffic.agreement,
                                   traffic.is_declared ? "" : "#" + traffic.to));
    if (!traffic.is_to_no_party()) row.party = party_of(traffic.to);
    if (plan_ && traffic.is_declared) row.holds = holdings_of(*plan_, traffic.workload);
  }
  note(rows[*place].trace, heard);
}

void Counter::count(const Heard& heard, const evidence::WorkloadConnected&) { count_traffic(heard); }
void Counter::count(const Heard& heard, const evidence::WorkloadReserved&) { count_traffic(heard); }
void Counter::count(const Heard& heard, const evidence::WorkloadTraffic&) { count_traffic(heard); }

template <class Row>
Row* Counter::workload_row(const Heard& heard, std::vector<Row>& rows, std::string_view figure,
                           std::string_view workload) {
  if (!heard.within) return nullptr;
  const std::string name = verify::bounded_text(workload);
  auto row = std::ranges::find(rows, name, &Row::workload);
  if (row == rows.end()) {
    if (rows.size() == kWorkloadRowsMax) {
      ++report_.not_listed;
      return nullptr;
    }
    row = rows.emplace(rows.end());
    row->trace = traced(fmt::format("{}:{}", figure, name));
    row->workload = name;
    row->first = row->last = heard.entry.at;
  }
  row->last = std::max(row->last, heard.entry.at);
  note(row->trace, heard);
  return &*row;
}

void Counter::count(const Heard& heard, const evidence::WorkloadBlocked& blocked) {
  BlockedAttempts* const row = workload_row(heard, report_.workloads.blocked, "blocked", blocked.workload);
  if (!row || heard.entry.is_withheld()) return;
  for (std::size_t i = 0; i < blocked.counts.size(); ++i) {
    verify::add_saturating(row->total, blocked.counts[i]);
    const std::string text = i < blocked.attempts.size() ? verify::bounded_text(blocked.attempts[i]) : "";
    const bool is_listed = !text.empty() && (row->targets.size() < kAttemptsListedMax || row->targets.contains(text));
    verify::add_saturating(is_listed ? row->targets[text] : row->others, blocked.counts[i]);
  }
}

void Counter::count(const Heard& heard, const evidence::WorkloadLogRead& read) {
  if (read.ticket) {
    count_traffic(heard);
    const auto ticket = std::ranges::lower_bound(report_.tickets, *read.ticket, {}, &Ticket::number);
    if (ticket != report_.tickets.end() && ticket->number == *read.ticket) ++ticket->reads;
  }
  OutputReads* const row = workload_row(heard, report_.workloads.output_reads, "output", read.workload);
  if (!row) return;
  if (row->readers.size() < kWorkloadRowsMax) row->readers.insert(verify::bounded_text(heard.entry.party));
  if (!heard.entry.is_withheld()) verify::add_saturating(row->bytes, read.size_bytes);
}

void Counter::count(const Heard& heard, const evidence::WorkloadChecked& checked) {
  std::string text = verify::bounded_text(fmt::format("{}: {}", checked.workload, checked.result));
  if (!heard.before.admit(heard.entry)) {
    text += "; against the agreement, logged by " + verify::bounded_text(heard.entry.party);
  } else if (!checked.findings.empty()) {
    // A finding can describe an open route, and a report is made to be passed on.
    text += fmt::format("; {} in the entry's private part", counted(checked.findings.size(), "finding", "findings"));
  }
  upkeep(heard, std::move(text));
}

void Counter::count(const Heard& heard, const evidence::WorkloadAccessed& accessed) {
  const bool is_load = accessed.operation == evidence::WorkloadAccessed::kLoad;
  upkeep(heard, verify::bounded_text(fmt::format("{}: {} {} on {}", accessed.workload, heard.entry.party,
                                                 is_load ? "began to load data" : "ran a command", accessed.machine)));
}

void Counter::count(const Heard& heard, const evidence::WorkloadRehearsed& rehearsed) {
  upkeep(heard, verify::bounded_text(
                    fmt::format("{} version {}: {}", rehearsed.workload, rehearsed.version, rehearsed.result)));
}

/// A report is made to be passed on, so it names no file.
void Counter::count(const Heard& heard, const evidence::WorkloadCodeRead& read) {
  const auto ticket = std::ranges::find(report_.tickets, read.ticket.value_or(0), &Ticket::number);
  if (ticket != report_.tickets.end()) ++ticket->reads;
  upkeep(heard,
         verify::bounded_text(fmt::format("{} version {}: by {}", read.workload, read.version, heard.entry.party)));
}

void Counter::add_traffic() {
  for (std::size_t i = 0; i < traffic_.rows().size(); ++i) report_.workloads.endpoints[i].traffic = traffic_.rows()[i];
}

bool Report::has_workloads() const {
  return !workloads.assurances.empty() || !workloads.starts.empty() || !workloads.endpoints.empty() ||
         !workloads.blocked.empty() || !workloads.output_reads.empty();
}

}  // namespace holdfast::report
