// Has the app erase a person, by SQL or by its own endpoint.
#pragma once

#include "mirror/catalogue.h"

namespace holdfast::mirror {

/// Has PostgreSQL plan each statement, which checks its names and privileges without running it.
Result<void> check_hook(Connection& source, const EraseHook& hook);

/// One result for each id, which is the app's own, without a prefix. No error contains an id.
/// Errors: those of Connection; unavailable "mirror.erase".
std::vector<Result<void>> run_hook(const Mapping& mapping, const EraseHook& hook, const std::vector<std::string>& ids);

}  // namespace holdfast::mirror
