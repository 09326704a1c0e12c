#include "audit/report/staff.h"

#include <fmt/format.h>

#include <algorithm>

#include "audit/report/counter.h"
#include "ledger/governance/uncounted_administrators.h"

namespace holdfast::report {
namespace {

/// This bounds the report's memory, whatever a mirror logs.
constexpr std::size_t kRightsChecksMax = 4096;

void add_rights_event(StaffTicket& ticket, std::string_view result, UnixMillis at) {
  if (result == evidence::WorkloadRights::kSignedIn) {
    ++ticket.sign_ins;
    ticket.last_sign_in = at;
  } else if (result != evidence::WorkloadRights::kGranted) {
    ticket.rights_ended = at;
  } else if (ticket.granted == 0) {
    ticket.granted = at;
  }
}

}  // namespace

void Counter::count(const Heard& heard, const evidence::WorkloadRights& rights) {
  const bool is_valid = heard.before.admit(heard.entry).has_value();
  if (is_valid && rights.ticket) {
    ticket_changed_ = rights.ticket;  // A suspension or a restore ends a ticket without an entry about it.
    const auto row = std::ranges::lower_bound(report_.tickets, *rights.ticket, {}, &Ticket::number);
    if (row == report_.tickets.end() || row->number != rights.ticket) return;
    if (std::optional<StaffTicket>& staff = row->staff) add_rights_event(*staff, rights.result, heard.entry.at);
  } else if (heard.within && report_.staff.checks.size() == kRightsChecksMax) {
    ++report_.not_listed;
  } else if (heard.within) {
    report_.staff.checks.push_back({heard.index, heard.entry.at, verify::bounded_text(rights.workload),
                                    verify::bounded_text(rights.result), is_valid});
  }
}

StaffTicket Counter::staff_ticket(const ledger::Ledger::Ticket& ticket, const Ticket* known) const {
  StaffTicket out =
      known && known->staff ? *known->staff : StaffTicket{.party = party_of(ticket.party), .engineer = ticket.engineer};
  out.has_rights = ticket.access == ledger::Ledger::Ticket::Access::rights;
  out.lasts = ticket.lasts;
  if (ticket.answer && ticket.answer->says.does == ledger::Order::Does::approve) out.approved = ticket.answer->since;
  return out;
}

void add_staff_history(Report& report, const ledger::Ledger& ledger, UnixMillis at) {
  report.staff.periods = ledger.staff().periods(at);
  std::erase_if(report.staff.periods, [&](const auto& each) { return each.until < report.period.from; });
  for (const auto& [workload, version] : report.exposure.administered) {
    if (const auto until = ledger::uncounted_until(ledger, workload, version))
      report.staff.uncounted_until[workload] = *until;
  }
}

std::map<std::string, std::optional<UnixMillis>> uncounted_administrators(const Report& report, UnixMillis since) {
  std::map<std::string, std::optional<UnixMillis>> out;
  for (const auto& [workload, version] : report.exposure.administered) {
    const auto until = report.staff.uncounted_until.find(workload);
    if (until == report.staff.uncounted_until.end()) {
      out[workload] = std::nullopt;
    } else if (until->second >= since) {
      out[workload] = until->second;
    }
  }
  return out;
}

std::string uncounted_administrators_text(const std::string& workload, std::optional<UnixMillis> until) {
  if (until) {
    const std::string time = to_rfc3339(*until);
    return fmt::format(
        "until {} {} UTC, the administrators of the app in workload '{}' could read anybody's data from any country, "
        "without a ticket or a log entry",
        time.substr(0, 10), time.substr(11, 5), workload);
  }
  return fmt::format(
      "the administrators of the app in workload '{}' can read anybody's data from any country, without a ticket or a "
      "log entry, because no term 'staff' is in effect",
      workload);
}

}  // namespace holdfast::report
