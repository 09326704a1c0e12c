// Questions to the witnesses from a command that works on a stopped store.
#pragma once

#include "config/config.h"

namespace holdfast::cli {

struct WitnessedSize {
  std::uint64_t most = 0;
  std::vector<bool> has_answered;  ///< for each witness of the policy
};

/// Without a signed `checkpoint` of the log, only witnesses that publish their last checkpoint can answer.
WitnessedSize ask_witnessed_size(const server::Config& config, const WitnessPolicy& policy,
                                 const std::string& checkpoint = {});
/// Nothing if the witness is unreachable or follows no agreement.
std::optional<std::uint64_t> version_followed_by(const WitnessAddress& witness, const std::string& origin);

}  // namespace holdfast::cli
