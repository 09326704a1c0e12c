#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "workload/host/output_request.h"

namespace holdfast::workload {

/// Listens for TCP and UDP while `run_canaries` runs, and returns a finding for each canary that arrived. Errors:
/// invalid "workload.listener".
Result<std::vector<std::string>> listen_for_canaries(const IpAddress& address, std::uint16_t port,
                                                     const std::function<void(const Canary&)>& run_canaries);

}  // namespace holdfast::workload
