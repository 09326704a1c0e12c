#pragma once

#include <cstdint>
#include <optional>

#include "cli/frame/command.h"
#include "fetch/http_client.h"

namespace holdfast::cli {

void add_order(CLI::App& program, Session& session);         ///< suspend, resume, revoke, emergency
void add_ticket(CLI::App& program, Session& session);        ///< ask, list, end, and the next
void add_ticket_answers(CLI::App& group, Session& session);  ///< approve and refuse, of the group `ticket`
void add_gap_order(CLI::App& group, Session& session);       ///< declare-gap, of the group `store`
void add_rehearsal_order(CLI::App& group, Session& session);  ///< allow-rehearsal, of the group `escrow`

/// --ticket, of a command that reads by a flow; and the header that names it.
void add_ticket_option(CLI::App& command, std::optional<std::uint64_t>& ticket);
fetch::Headers with_ticket(fetch::Headers headers, const std::optional<std::uint64_t>& ticket);

}  // namespace holdfast::cli
