#include "audit/page/report_staff.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "audit/page/report_workloads.h"
#include "base/plain.h"

namespace holdfast::page {
namespace {

std::string minute_or_empty(UnixMillis at) { return at == 0 ? "" : minute_text(at); }

std::string ticket_length_text(std::chrono::minutes lasts) {
  const auto minutes = static_cast<std::uint64_t>(lasts.count());
  return minutes % 60 == 0 ? counted(minutes / 60, "hour", "hours") : counted(minutes, "minute", "minutes");
}

boost::json::object staff_ticket_row(const report::Ticket& ticket, const report::StaffTicket& staff) {
  const bool is_approved = staff.approved != 0, is_over = ticket.state == "ended";
  const bool had_rights = is_approved && staff.has_rights;
  return {{"number", ticket.number},
          {"workload", ticket.flow},
          {"engineer", to_plain(staff.engineer)},
          {"party", ticket.party},
          {"legal_name", staff.party.legal_name},
          {"place", fmt::format("{}", fmt::join(staff.party.countries, ", "))},
          {"abroad", staff.party.abroad},
          {"purpose", ticket.purpose},
          {"wanted", staff.has_rights ? "administrator's rights" : "the staff port"},
          {"lasts", ticket_length_text(staff.lasts)},
          {"asked", minute_text(ticket.asked)},
          {"approved", minute_or_empty(staff.approved)},
          {"undecided", ticket.signed_by.empty() ? (is_over ? "Ended without a decision" : "Awaits a decision") : ""},
          {"is_refused", !is_approved && !ticket.signed_by.empty()},
          {"signers", fmt::format("{}", fmt::join(ticket.signed_by, ", "))},
          {"reason", ticket.reason},
          {"until", fmt::format("{} {}", is_over ? "ended" : "open until", minute_text(ticket.until))},
          {"granted", minute_or_empty(staff.granted)},
          {"is_ungranted", had_rights && staff.granted == 0},
          {"rights_ended", staff.granted == 0 ? "" : minute_or_empty(staff.rights_ended)},
          {"is_unconfirmed", had_rights && is_over && staff.rights_ended == 0},
          {"sign_ins", staff.sign_ins == 0 ? "" : counted(staff.sign_ins, "sign-in", "sign-ins")},
          {"last_sign_in", minute_or_empty(staff.last_sign_in)},
          {"is_unused", !had_rights && staff.sign_ins == 0}};
}

std::string rights_check_text(const report::RightsCheck& check) {
  using Rights = evidence::WorkloadRights;
  if (!check.is_valid) return fmt::format("The entry says “{}”, against the agreement.", check.result);
  if (check.result == Rights::kUnticketed) return "An account was found with administrator's rights but no ticket.";
  if (check.result == Rights::kRevoked) return "The rights of an account without a ticket were revoked.";
  return "Every administrator has a ticket, or is a service account that the agreement names.";
}

}  // namespace

boost::json::object staff_view(const report::Report& report) {
  boost::json::array tickets, checks;
  for (const report::Ticket& each : report.tickets) {
    if (each.staff) tickets.push_back(staff_ticket_row(each, *each.staff));
  }
  for (const report::RightsCheck& each : report.staff.checks) {
    checks.push_back(
        boost::json::object{{"at", minute_text(each.at)},
                            {"workload", each.workload},
                            {"text", rights_check_text(each)},
                            {"is_bad", !each.is_valid || each.result == evidence::WorkloadRights::kUnticketed},
                            {"entry", each.entry}});
  }
  const bool has_term = std::ranges::count(report.channels, "workload-staff", &report::StandingChannel::channel) > 0;
  if (!has_term && tickets.empty() && checks.empty()) return {};
  return {{"has_staff_tickets", !tickets.empty()},
          {"staff_tickets", tickets},
          {"has_checks", !checks.empty()},
          {"checks", checks}};
}

}  // namespace holdfast::page
