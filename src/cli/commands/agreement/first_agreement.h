// The first agreement introduces the parties' keys. Every later check, also that of `verify`, rests on them.
#pragma once

#include <string_view>

#include "agreement/agreement.h"
#include "base/result.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// Shows the document and each party's fingerprint on standard error, and asks on a terminal unless `is_confirmed`.
/// Errors: invalid "cli.agreement.unconfirmed".
Result<void> confirm_first_agreement(const agreement::Plan& plan, std::string_view document, bool is_confirmed);
/// Saves the parties' keys for `verify`, if `dir` has a profile.
Result<void> save_first_signers(const WorkDir& dir, const agreement::Plan& plan);

}  // namespace holdfast::cli
