#pragma once

#include <string>
#include <vector>

#include "workload/gateway/loop.h"

namespace holdfast::workload {

/// Asks the system's resolver, and blocks. Empty if the name has no address.
std::vector<IpAddress> resolve_host(const std::string& host);
/// The same on `pool`, unless `host` is an address.
Async<std::vector<IpAddress>> resolve_on(asio::thread_pool& pool, const std::string& host);
/// The addresses of this machine's interfaces.
std::vector<IpAddress> interface_addresses();

}  // namespace holdfast::workload
