#pragma once

#include <span>
#include <string_view>

#include "agreement/agreement.h"
#include "agreement/trial.h"

namespace holdfast::agreement {

/// As `check`, but with each pack of `instead` in place of the version of it that the document adopts: what another
/// version of a law would say. The plan is to be looked at, never to be run.
/// `trial`: keys in place of the document's, if any.
Checked check_with(std::string_view document, const PackReader& packs, std::span<const PackReference> instead,
                   const TrialKeys* trial = nullptr);

}  // namespace holdfast::agreement
