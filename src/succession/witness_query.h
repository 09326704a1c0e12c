// Questions to the witnesses from a command that works on a stopped store.
#pragma once

#include "workdir/config/config.h"

namespace holdfast::succession {

struct WitnessedSize {
  std::uint64_t most = 0;
  std::vector<bool> has_answered;  ///< for each witness of the policy
};

/// Without a signed `checkpoint` of the log, only witnesses that publish their last checkpoint can answer.
WitnessedSize ask_witnessed_size(const server::Config& config, const WitnessPolicy& policy,
                                 const std::string& checkpoint = {});
/// Why the witness would refuse the log key of `version`; empty if it would accept it. `probe` is the checkpoint of the
/// empty tree, signed with that key. It is consistent with every history, and changes no witness's key.
std::string why_witness_refuses(const WitnessAddress& witness, const std::string& origin, std::uint32_t version,
                                const std::string& probe);

}  // namespace holdfast::succession
