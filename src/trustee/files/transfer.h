// What uploads and downloads have in common.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"

namespace holdfast::trustee {

/// A field of type file, as a request names it.
struct FilePlace {
  std::string subject, collection, field;
  std::optional<std::string> key;
};

/// Fails once a transfer must stop. It is quick, reads no store, and may outlive the transfer.
using TransferCheck = std::function<Result<void>()>;

}  // namespace holdfast::trustee
