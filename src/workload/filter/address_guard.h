#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/address.h"

namespace holdfast::workload {

/// Keeps a destination's name from leading into the trustee's own network. The owner of the destination's DNS chooses
/// the addresses, and the gateway connects from the trustee's machine.
struct AddressGuard {
  std::vector<AddressRange> allowed;  ///< exceptions that the trustee configured
  std::vector<AddressRange> own;      ///< the trustee's public ranges

  /// Why `address` is refused, such as "link-local"; empty if it is not. `local` has the addresses of this machine and
  /// of the Holdfast server.
  std::string_view refusal(const IpAddress& address, std::span<const IpAddress> local) const;
};

}  // namespace holdfast::workload
