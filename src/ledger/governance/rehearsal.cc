#include "ledger/governance/rehearsal.h"

#include "agreement/agreement.h"
#include "agreement/checks/rehearser.h"
#include "base/hash.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/document.h"
#include "ledger/state.h"

namespace holdfast::ledger {

Result<RehearsalOrder> check_rehearsal_order(const agreement::Plan& plan, const Note& note, UnixMillis now) {
  HF_TRY(const Order order, Order::parse(note.text));
  if (order.does != Order::Does::rehearse || order.agreement != plan.agreement) {
    return fail(Code::refused, "order.rehearsal.other", order.says(),
                "this order allows no rehearsal under this agreement; sign one with 'holdfast escrow allow-rehearsal'");
  }
  const UnixMillis until = order.until.value_or(0);
  if (until <= now) return fail(Code::refused, "order.ended", order.says(), "the order's end time has passed");
  const auto party = plan.find_party(order.name);
  const auto key = party ? plan.parties[*party].key : std::nullopt;
  if (!key) {
    return fail(Code::refused, "order.rehearsal.party", order.says(),
                "name a party that has a 'key' in the agreement, because the shares are encrypted to that key");
  }
  HF_TRY(auto signed_by, agreement::signers(plan, note));
  if (const auto signers = unmet_custody_quorum(plan, std::move(signed_by)))
    return fail(Code::refused, "agreement.rehearsal.quorum", "", "a rehearsal needs the signatures of " + *signers);
  return RehearsalOrder{sha256(note.text), order.name, *key, until};
}

Result<void> Ledger::State::may_rehearse(const Note& note, UnixMillis at) const {
  HF_TRY(const RehearsalOrder order, check_rehearsal_order(*plan, note, at));
  if (!plan->escrow) {
    return fail(Code::refused, "order.rehearsal.escrow", "",
                "the agreement in force has no 'escrow', so there is no copy to test");
  }
  HF_CHECK(in_term(at));
  HF_CHECK(may_receive(order.party, at));
  HF_TRY(const Note version, read_version(documents, plan->hash));
  std::optional<Error> outage;
  auto allowed =
      agreement::check_rehearser(*plan, version.text, stored_packs(documents, outage), order.party, revision);
  if (outage) return std::unexpected<Error>(*outage);
  return allowed;
}

Result<void> Ledger::State::may_report_rehearsal(const evidence::Entry& entry,
                                                 const evidence::EscrowRehearsed& rehearsed) const {
  const Custody::Holder* const allowed = custody.find_rehearsal(rehearsed.document);
  if (!allowed) {
    return fail(Code::refused, "escrow.rehearsal.order", "",
                "the log has no order for this rehearsal; give it with 'holdfast escrow allow-rehearsal --order FILE'");
  }
  if (allowed->party != entry.party || !knows(entry.party)) return wrong_party(entry.party, entry.kind());
  if (rehearsed.backup != 0 && (rehearsed.result == "passed" || rehearsed.result == "failed")) return {};
  return fail(Code::invalid, "escrow.rehearsal.result", "", "expected a backup's number, and passed or failed");
}

}  // namespace holdfast::ledger
