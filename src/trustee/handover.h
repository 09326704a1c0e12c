#pragma once

#include <cstdint>
#include <optional>

#include "evidence/log.h"
#include "ledger/ledger.h"

namespace holdfast::trustee {

class State;

/// Carries the ledger from a follower that closes to the next trustee that this process opens on the same store. A
/// failover therefore restores no snapshot. The two never use it at the same time.
class LedgerHandover {
 public:
  /// Takes the ledger out of `state`, which has followed `size` entries and must not be used again.
  void keep(State& state, std::uint64_t size);
  /// Moves the kept ledger into an offer to the log, which puts it into `state` if it fits.
  std::optional<evidence::HeadStart> offer_to(State& state);

 private:
  std::optional<ledger::Ledger> ledger_;
  std::uint64_t size_ = 0;
};

}  // namespace holdfast::trustee
