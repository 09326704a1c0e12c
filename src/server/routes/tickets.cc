// Tickets of flows that give by request alone. An order approves or refuses one (orders.cc); what waits everybody may
// know, as it stands in the evidence.
#include <fmt/format.h>

#include "server/http/fields.h"
#include "server/routes/routes.h"
#include "trustee/governance/governance.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::server {
namespace {

Task<void> ask(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string body, co_await exchange.body());
  HF_CO_TRY(const trustee::TicketOpened opened,
            co_await service.trustee.governance().ask_ticket(exchange.caller(), std::move(body)));
  service.log.event(
      LogLevel::info, "ticket.asked",
      fmt::format("{} asked for ticket {} (holdfast ticket list)", exchange.caller().name, opened.ticket));
  exchange.set_field("Holdfast-Receipt", std::to_string(opened.receipt));
  const std::string staff = opened.staff.empty() ? "" : fmt::format(R"(,"staff":"{}")", opened.staff);
  exchange.answer(201, kJson, fmt::format("{{\"ticket\":{}{}}}\n", opened.ticket, staff));
  co_return Result<void>{};
}

Task<void> list_tickets(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string tickets, service.trustee.governance().tickets());
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, std::move(tickets));
  co_return Result<void>{};
}

Result<std::uint64_t> ticket_in_path(const Exchange& exchange) {
  if (const auto ticket = parse_number(exchange.parameter(0))) return *ticket;
  return fail(Code::invalid, "request.index", "ticket", "expected the number of a ticket, a whole number");
}

Task<void> create_staff_links(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::uint64_t ticket, ticket_in_path(exchange));
  HF_CO_TRY(std::string links, service.trustee.workloads().staff_links(exchange.caller(), ticket));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(201, kJson, std::move(links));
  co_return Result<void>{};
}

Task<void> end(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::uint64_t ticket, ticket_in_path(exchange));
  HF_CO_TRY(const std::uint64_t receipt, co_await service.trustee.governance().end_ticket(exchange.caller(), ticket));
  exchange.set_field("Holdfast-Receipt", std::to_string(receipt));
  exchange.answer(200, kJson, fmt::format("{{\"receipt\":{}}}\n", receipt));
  co_return Result<void>{};
}

}  // namespace

Result<std::optional<std::uint64_t>> ticket_of(const Exchange& exchange) {
  constexpr std::string_view kField = "Holdfast-Ticket";
  const std::string_view given = exchange.field(kField);
  if (given.data() == nullptr) return std::nullopt;
  if (const auto number = parse_number(given)) return number;
  return fail(Code::invalid, "request.index", std::string(kField), "expected the number of a ticket, a whole number");
}

std::vector<Operation> ticket_routes() {
  return {
      // A ticket for staff confirms an account's id. The ledger refuses it first if the party is suspended.
      {{"POST", "/v1/tickets"}, Discloses::nothing(), Audience::certificate, ask},
      {{"GET", "/v1/tickets"}, Discloses::by(Via::log), Audience::anyone_plain, list_tickets},
      {{"DELETE", "/v1/tickets/{ticket}"}, Discloses::nothing(), Audience::certificate, end},
      // A link is a secret, so the response is never stored for an idempotency key.
      with_guards(Guards::none, {{"POST", "/v1/tickets/{ticket}/links"},
                                 Discloses::by(Via::workload_staff),
                                 Audience::certificate,
                                 create_staff_links}),
  };
}

}  // namespace holdfast::server
