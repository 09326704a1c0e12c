// When a flow gives at all: until its last day, and that of the agreement.
#include "ledger/state.h"

namespace holdfast::ledger {

Result<void> Ledger::State::in_term(UnixMillis at) const {
  const std::optional<agreement::Until> until = plan->until;
  if (!until || at < until->ends()) return {};
  return fail(Code::refused, "agreement.ended", plan->agreement,
              "the last day of the agreement was " + until->text() +
                  ": its flows are closed until the parties adopt a new one. People can still see their own data, and "
                  "deposits are accepted");
}

Result<void> Ledger::State::in_term(const agreement::Flow& flow, UnixMillis at) const {
  if (flow.until && at >= flow.until->ends()) {
    return fail(Code::refused, "flow.ended", flow.name,
                "the last day of this flow was " + flow.until->text() +
                    "; it reopens when the parties adopt an agreement with a later end date for it");
  }
  return flow.shows_own_data() ? Result<void>() : in_term(at);
}

}  // namespace holdfast::ledger
