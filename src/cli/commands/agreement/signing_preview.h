#pragma once

#include "agreement/plan.h"

namespace holdfast::cli {

/// Shows a signer what `next` means and what it changes, on standard error. `in_force` is null for a first version,
/// and if the version in force is not known.
void print_signing_preview(const agreement::PlanPtr& in_force, const agreement::PlanPtr& next);

}  // namespace holdfast::cli
