// Places legal holds when a subject is erased, and ends them.
#pragma once

#include <span>
#include <string>

#include "trustee/impl.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {

/// Call it after the erasures were begun and before they are finished. It may be repeated. Returns Erasure::kept for
/// each.
Result<std::vector<std::string>> place_holds(Trustee::Impl& self, std::span<const vault::Erasure> erasures);
/// Erases those of the holds whose time is over or that have become empty.
Result<void> end_holds(Trustee::Impl& self, std::span<const vault::Hold> holds);

}  // namespace holdfast::trustee
