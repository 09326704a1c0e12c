#include "audit/verify/workload_traffic.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/plain.h"
#include "evidence/formats/canonical.h"
#include "ledger/modules/workloads.h"

namespace holdfast::verify {
namespace {

/// An empty row, described by the agreement in force. `to` is the party that the entry names, if it names one.
EndpointTraffic describe_endpoint(const agreement::Plan* plan, std::string_view workload, std::string_view name,
                                  const std::string* to) {
  EndpointTraffic out;
  out.workload = bounded_text(workload);
  out.name = bounded_text(name);
  if (to) out.to = bounded_text(*to);
  if (!plan) return out;
  out.agreement = plan->version;
  const agreement::Workload* declared = plan->find_workload(workload);
  if (!declared) return out;
  if (const agreement::Destination* destination = declared->find_destination(name)) {
    if (!to) out.to = plan->parties[destination->party].name;
    if (out.to != plan->parties[destination->party].name) return out;
    out.is_declared = true;
    out.address = destination->address();
    out.use = destination->use;
    out.limit = destination->limit;
  } else if (const agreement::PublishedPort* port = declared->find_port(name); port && !to) {
    out.is_declared = out.is_port = true;
    out.is_staff_port = port->is_staff;
    if (port->party) out.to = plan->parties[*port->party].name;
    out.address = std::to_string(port->port);
    out.use = port->use;
    out.limit = port->limit;
  }
  return out;
}

EndpointTraffic describe_log_reader(const agreement::Plan* plan, std::string_view workload, const std::string& reader) {
  // No destination or port can have a space in its name.
  EndpointTraffic out = describe_endpoint(plan, workload, "by ticket", &reader);
  out.is_logs = true;
  const agreement::Workload* declared = plan ? plan->find_workload(workload) : nullptr;
  if (!declared || !declared->logs) return out;
  const auto party = plan->find_party(reader);
  out.is_declared = party && std::ranges::count(declared->logs->readers, *party) > 0;
  if (out.is_declared) out.use = declared->logs->use;
  return out;
}

void add_reservation(EndpointTraffic& row, const evidence::Entry& entry, const evidence::Reservation& reservation,
                     const ledger::Ledger& before) {
  if (std::holds_alternative<evidence::WorkloadConnected>(entry.event)) add_saturating(row.connections, 1);
  if (entry.is_withheld()) return;
  add_saturating(row.reserved, reservation.bytes);
  if (!row.is_declared) return;
  std::uint64_t in_window =
      before.workloads().usage(row.workload, row.name).reserved.at(row.limit, before.time(entry.at));
  add_saturating(in_window, reservation.bytes);
  row.highest = std::max(row.highest, in_window);
}

void add_totals(EndpointTraffic& row, const evidence::WorkloadTraffic& totals) {
  if (row.is_port) add_saturating(row.connections, totals.connections);
  add_saturating(row.sent, totals.sent);
  add_saturating(row.received, totals.received);
  add_saturating(row.returned, totals.returned);
}

}  // namespace

void add_saturating(std::uint64_t& total, std::uint64_t more) {
  total += std::min(more, evidence::kJsonIntegerMax - total);
}

std::string bounded_text(std::string_view text) { return to_plain(text.substr(0, ledger::kAttemptBytesMax)); }

bool TrafficCounter::counts(const evidence::Entry& entry) {
  if (const auto* read = std::get_if<evidence::WorkloadLogRead>(&entry.event)) return read->ticket.has_value();
  return ledger::reservation_of(entry.event) != nullptr ||
         std::holds_alternative<evidence::WorkloadTraffic>(entry.event);
}

std::optional<std::size_t> TrafficCounter::add(const evidence::Entry& entry, const ledger::Ledger& before) {
  const evidence::Reservation* reservation = ledger::reservation_of(entry.event);
  const auto* totals = std::get_if<evidence::WorkloadTraffic>(&entry.event);
  const auto* read = std::get_if<evidence::WorkloadLogRead>(&entry.event);
  const agreement::Plan* plan = before.plan().get();
  EndpointTraffic fresh =
      reservation ? describe_endpoint(plan, reservation->workload, reservation->destination, &reservation->to)
      : read      ? describe_log_reader(plan, read->workload, entry.party)
                  : describe_endpoint(plan, totals->workload, totals->endpoint, nullptr);
  Key key(fresh.agreement, fresh.workload, fresh.name, fresh.to);
  auto place = places_.find(key);
  if (place == places_.end()) {
    if (rows_.size() == kEndpointsMax) return std::nullopt;
    place = places_.emplace(std::move(key), rows_.size()).first;
    fresh.first = fresh.last = entry.at;
    rows_.push_back(std::move(fresh));
  }
  EndpointTraffic& row = rows_[place->second];
  row.first = std::min(row.first, entry.at);
  row.last = std::max(row.last, entry.at);
  row.is_withheld = row.is_withheld || entry.is_withheld();
  if (reservation) {
    add_reservation(row, entry, *reservation, before);
  } else if (read) {
    add_saturating(row.connections, 1);
    if (!entry.is_withheld()) add_saturating(row.sent, read->size_bytes);
  } else if (!entry.is_withheld()) {
    add_totals(row, *totals);
  }
  return place->second;
}

boost::json::object traffic_json(const EndpointTraffic& traffic) {
  using boost::json::value;
  const auto bytes = [&](std::uint64_t count) { return traffic.is_withheld ? value() : value(count); };
  if (traffic.is_logs) {
    return {{"workload", traffic.workload},
            {"agreement", traffic.agreement},
            {"declared", traffic.is_declared},
            {"to", traffic.to},
            {"use", traffic.use},
            {"reads", traffic.connections},
            {"sent_bytes", bytes(traffic.sent)},
            {"first", to_rfc3339(traffic.first)},
            {"last", to_rfc3339(traffic.last)}};
  }
  boost::json::object out{{"workload", traffic.workload},
                          {traffic.kind(), traffic.name},
                          {"agreement", traffic.agreement},
                          {"declared", traffic.is_declared},
                          {"to", traffic.audience()},
                          {"address", traffic.address},
                          {"use", traffic.use},
                          {"limit", traffic.limit.text},
                          {"limit_bytes", traffic.limit.bytes},
                          {"connections", traffic.knows_connections() ? value(traffic.connections) : value()},
                          {"sent_bytes", bytes(traffic.sent)},
                          {"received_bytes", bytes(traffic.received)},
                          {"first", to_rfc3339(traffic.first)},
                          {"last", to_rfc3339(traffic.last)}};
  if (traffic.is_port) return out;
  out["reserved_bytes"] = bytes(traffic.reserved);
  out["returned_bytes"] = bytes(traffic.returned);
  out["highest_bytes"] = bytes(traffic.highest);
  return out;
}

}  // namespace holdfast::verify
