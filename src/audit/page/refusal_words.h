#pragma once

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace holdfast::page {

/// A refusal's code in words; empty for what is rare, whose code docs/reference/errors.md has.
inline std::string_view because(std::string_view reason) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 42> words{{
      {"agreement.ended", "the agreement's last day had passed"},
      {"aggregate.budget", "the flow's privacy budget was spent"},
      {"aggregate.spent", "the flow's privacy budget was spent"},
      {"caller.auditor", "only an auditor may read that private part"},
      {"party.suspended", "the party was suspended"},
      {"caller.party", "the agreement does not let this party ask for that"},
      {"caller.role", "the agreement does not let this party ask for that"},
      {"caller.serves", "the agreement does not let this party pass on subjects' requests"},
      {"caller.subject", "a subject asked for another person's data"},
      {"caller.trustee", "only the trustee may do that"},
      {"collection.party", "the agreement does not let this party deposit there"},
      {"collection.unknown", "the agreement has no such collection"},
      {"flow.ended", "the flow's last day had passed"},
      {"flow.finds", "the agreement does not allow lookups by that field in this flow"},
      {"flow.index", "the agreement does not let the flow use that index"},
      {"flow.job", "the flow builds a product and releases no data"},
      {"flow.kind", "the request did not match the flow's kind: an aggregate from a per-subject flow, or the reverse"},
      {"flow.party", "the agreement gives that flow to another party"},
      {"flow.shut", "the flow was closed: no emergency was declared, or no request approved"},
      {"flow.unknown", "the agreement has no such flow to this party"},
      {"limit.exceeded", "a limit of the agreement was used up"},
      {"limit.size", "the release would have been larger than the agreement allows"},
      {"module.none", "no module was released for the flow"},
      {"module.unsigned", "the module did not have the required signatures"},
      {"product.none", "no job had made the product that the flow needs"},
      {"release.devices.many", "the release would have exceeded the maximum number of devices"},
      {"release.references.many", "its records would have referred to more people than are allowed in one release"},
      {"rule.threshold", "a legal threshold was reached"},
      {"subject.erased", "the subject had asked to be erased"},
      {"subject.hold", "the id named a legal hold, not a person"},
      {"subject.objected", "the subject had objected to that use"},
      {"recovery.unsettled", "the subject was not in the backup from which the server was recovered"},
      {"subject.restricted", "the subject had restricted the use of their data"},
      {"subject.unconsented", "the subject had not consented to that use"},
      {"ticket.ended", "the ticket had ended"},
      {"ticket.missing", "the flow requires a ticket, and none was given"},
      {"ticket.refused", "the ticket had been refused"},
      {"ticket.spent", "the ticket was for fewer people"},
      {"ticket.unknown", "there was no such ticket for the flow"},
      {"ticket.waits", "the ticket had not been approved yet"},
      {"vault.find.none", "nobody was found by the value"},
      {"vault.find.taken", "another person already had the value"},
  }};
  const auto found = std::ranges::find(words, reason, &std::pair<std::string_view, std::string_view>::first);
  return found == words.end() ? std::string_view() : found->second;
}

}  // namespace holdfast::page
