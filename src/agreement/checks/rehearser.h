#pragma once

#include "agreement/agreement.h"

namespace holdfast::agreement {

/// Checks the prohibitions and rule packs as if `party` had custody too. `document` is the text of `adopted`, and
/// `revision` is that of the log's rules. refused "agreement.rehearsal.prohibited".
Result<void> check_rehearser(const Plan& adopted, std::string_view document, const PackReader& packs,
                             std::string_view party, std::uint32_t revision);

}  // namespace holdfast::agreement
