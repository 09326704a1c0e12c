#pragma once

#include "audit/verify/source.h"
#include "evidence/formats/checkpoint.h"
#include "ledger/governance/lineage.h"

namespace holdfast::verify {

inline constexpr std::size_t kLineageBytesMax = 1U << 20;

/// Follows the lineage that a log lists, as far as it is served and signed. It is only the log's own claim until the
/// entries have been checked, unless it starts from a signed version that the caller trusts.
ledger::Lineage read_lineage(Source& source, std::string_view trusted = {});

/// Opens a checkpoint that any of these keys has signed. Errors: those of open_checkpoint.
Result<evidence::Checkpoint> open_with_any(std::string_view note, std::span<const VerifierKey> keys);

}  // namespace holdfast::verify
