#include "ledger/governance/lineage.h"

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/signing/succession.h"
#include "ledger/governance/custody.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

std::vector<std::string> lineage_paths(const Ledger& ledger, std::uint32_t since) {
  std::vector<std::string> out;
  for (const Ledger::Adoption& adoption : ledger.adoptions()) {
    if (adoption.version < std::min(since, ledger.plan()->version)) continue;
    out.push_back(document_path(DocumentKind::agreement, adoption.document));
    for (const Custody::DeclaredGap& each : ledger.custody().gaps) {
      if (each.order && each.version == adoption.version)
        out.push_back(document_path(DocumentKind::order, *each.order));
    }
  }
  return out;
}

Result<void> Lineage::follow(std::string_view document) {
  HF_TRY(const Note note, Note::parse(document));
  if (const auto order = Order::parse(note.text); order && plan_) {
    if (order->does != Order::Does::declare || order->agreement != plan_->agreement) return {};
    HF_TRY(auto signed_by, agreement::signers(*plan_, note));
    HF_CHECK(check_gap_quorum(*plan_, std::move(signed_by)));
    if (std::ranges::count(gaps_, order->gap) == 0) gaps_.push_back(order->gap);
    return {};
  }
  HF_TRY(agreement::PlanPtr next, agreement::compile_signing_terms(note.text));
  if (plan_) {
    if (next->version <= plan_->version) return {};
    HF_CHECK(agreement::check_quorum(*plan_, *next, note));
    if (const auto gap = agreement::new_gap(*plan_, *next)) gaps_.push_back(*gap);
  }
  if (const auto& key = next->log; key && (log_keys_.empty() || agreement::changes_log_key(*plan_, *next)))
    log_keys_.push_back(*key);
  plan_ = std::move(next);
  document_ = document;
  return {};
}

}  // namespace holdfast::ledger
