// The engineer and the account that a workload's ticket names. The public list of tickets has neither.
#pragma once

#include <boost/json/value.hpp>
#include <span>

#include "cli/commands/orders/order_counter.h"

namespace holdfast::cli {

/// Adds "engineer" and "account" to each waiting or open ticket for staff, if this machine has the certificate of the
/// trustee or of an auditor.
void add_ticket_names(const CounterOptions& options, std::span<boost::json::value> tickets);

/// "engineer employee 4711, account 12". It is empty if the ticket has no names.
std::string ticket_names_text(const boost::json::object& ticket);

/// Shows what a ticket for staff asks for. On a terminal, it fails with "cli.ticket.unconfirmed" unless the approver
/// types yes. Other tickets need no confirmation.
Result<void> confirm_staff_ticket(const CounterOptions& options, boost::json::value ticket, bool is_confirmed);

}  // namespace holdfast::cli
