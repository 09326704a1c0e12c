// A dated checkpoint is a checkpoint that the log's own key has also cosigned (C2SP tlog-cosignature). The log states
// with it that it had no later entry at that time. The signed message starts with "cosignature/v1" and a line that is
// not a number, so it cannot pass for a checkpoint.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/signer.h"

namespace holdfast {

/// Beneath the log's prefix.
inline constexpr std::string_view kDatedCheckpointPath = "dated-checkpoint";

/// Errors: those of Note::parse and of the signer.
Result<std::string> date_checkpoint(std::string_view checkpoint, const Signer& log, UnixMillis now);
/// Nothing unless `log` has dated it.
std::optional<UnixMillis> date_of_checkpoint(std::string_view dated, const VerifierKey& log);

}  // namespace holdfast
