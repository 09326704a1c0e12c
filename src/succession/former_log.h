// Completes a restored store's log from the store that it replaces.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "storage/store.h"

namespace holdfast::succession {

struct FormerLog {
  std::string folder;
  std::uint64_t appended = 0;
};

/// Looks beside `data`, the folder of `restored`, for the store with the longest log that continues the restored one,
/// and appends its further entries. Nothing if no such store opens. It changes no other store.
Result<std::optional<FormerLog>> append_former_log(storage::Store& restored, const std::string& data,
                                                   const std::string& origin);

}  // namespace holdfast::succession
