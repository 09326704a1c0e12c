// The part of `takeover` as root under the package's units: all that the successor does before it confirms.
#pragma once

#include "cli/commands/workloads/gateway_service.h"

namespace holdfast::cli {

/// `take_over` copies the store and adopts the version. It is skipped if the successor's server has done that.
Result<void> take_over_with_services(const succession::Site& site, const GatewayServiceOptions& options,
                                     const Setup::Step& take_over);

}  // namespace holdfast::cli
