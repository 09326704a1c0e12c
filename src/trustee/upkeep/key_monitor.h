#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace holdfast::trustee {

/// Tells the trustee about its keys, which may be in a token. No method waits for the token. Thread-safe.
class KeyMonitor {
 public:
  virtual ~KeyMonitor() = default;
  /// unavailable while the log's key is known to be out of reach.
  virtual Result<void> can_sign() const = 0;
  virtual void add_status(boost::json::object& status) const = 0;
  virtual void add_statistics(std::vector<std::pair<std::string, std::uint64_t>>& statistics) const = 0;
};

}  // namespace holdfast::trustee
