#include "trustee/handover.h"

#include <memory>

#include "trustee/state.h"

namespace holdfast::trustee {

void LedgerHandover::keep(State& state, std::uint64_t size) {
  ledger_ = state.release();
  size_ = size;
  if (ledger_->unread()) ledger_.reset();  // It lacks the effect of its last entry.
}

std::optional<evidence::HeadStart> LedgerHandover::offer_to(State& state) {
  if (!ledger_) return std::nullopt;
  const auto kept = std::make_shared<ledger::Ledger>(*std::move(ledger_));
  ledger_.reset();
  return evidence::HeadStart{size_, kept->time(0), [&state, kept] { state.adopt(std::move(*kept)); }};
}

}  // namespace holdfast::trustee
