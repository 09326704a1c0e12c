#pragma once

#include <optional>
#include <string>

#include "base/caller.h"

namespace holdfast::trustee {

/// Names a request that carries an Idempotency-Key.
struct RequestKey {
  Caller caller;
  std::string target;  ///< method and path; the same key with another target is another request
  std::string key;
  std::optional<std::string> subject = std::nullopt;  ///< whose erasure makes the stored response unreadable
};

}  // namespace holdfast::trustee
