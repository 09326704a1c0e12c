// The options of `workload run` and `workload try` that configure the gateway.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "workload/gateway/options.h"

namespace holdfast::workload {

struct GatewayFlags {
  std::vector<std::string> publish, allowed, own, resolve, https_certificates, https_keys;
};

/// Errors: invalid "cli.usage", which names the option.
Result<GatewayOptions> gateway_options(const GatewayFlags& flags);

}  // namespace holdfast::workload
