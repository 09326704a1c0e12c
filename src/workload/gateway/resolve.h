#pragma once

#include <string>
#include <vector>

#include "base/address.h"

namespace holdfast::workload {

/// Asks the system's resolver, and blocks. Empty if the name has no address.
std::vector<IpAddress> resolve_host(const std::string& host);
/// The addresses of this machine's interfaces.
std::vector<IpAddress> interface_addresses();

}  // namespace holdfast::workload
