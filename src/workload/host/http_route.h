#pragma once

#include <cstdint>
#include <string>

#include "base/address.h"

namespace holdfast::workload {

/// One path of an Ingress, with the address of its Service. The operator chose `host` and `path`.
struct HttpRoute {
  std::string host;       ///< a DNS name, "*.example", or empty for any host
  std::string path;       ///< empty for the default backend
  bool is_exact = false;  ///< Otherwise `path` is a prefix of whole segments.
  IpAddress address;
  std::uint16_t port = 0;
  bool operator==(const HttpRoute&) const = default;
};

}  // namespace holdfast::workload
