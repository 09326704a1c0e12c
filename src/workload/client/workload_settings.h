// The options of `workload run` and `workload try` that configure the gateway.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "workload/gateway/options.h"

namespace holdfast::cli {

struct GatewayFlags {
  std::vector<std::string> publish, allowed, own, resolve, https_certificates, https_keys;
};

/// Errors: invalid "cli.usage", which names the option.
Result<workload::GatewayOptions> gateway_options(const GatewayFlags& flags);

}  // namespace holdfast::cli
