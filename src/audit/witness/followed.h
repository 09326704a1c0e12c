#pragma once

#include "ledger/governance/lineage.h"

namespace holdfast::witness {

/// What a witness remembers of a log's agreement. A log cannot supply the first version, because a made-up one would
/// let it declare gaps by itself.
struct Followed {
  Hash anchor;  ///< of the version that the witness's operator gave
  ledger::Lineage lineage;
  VerifierKey log_key;
  std::vector<agreement::Gap> used_gaps;  ///< Each sets the witness back at most once.
  /// The witness continues from `reset` for as long as its stored checkpoint has the root `abandoned`.
  Hash abandoned;
  agreement::Gap reset;

  /// Without the file, nothing is followed. corrupt "witness.state".
  static Result<Followed> load(const std::string& path);
  Result<void> save(const std::string& path) const;
};

}  // namespace holdfast::witness
