#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace holdfast::agreement {

/// Entries that witnesses have seen and that no copy of the log has. The log reuses their indices.
struct Gap {
  std::uint64_t from = 0;  ///< how many entries survive; the declaration is the next one
  std::uint64_t to = 0;    ///< the most entries that the lost history can have had
  Hash root;               ///< of the surviving entries

  /// True if a checkpoint of this size can belong to the lost history.
  bool covers(std::uint64_t size) const { return from <= size && size <= to; }
  bool operator==(const Gap&) const = default;
};

}  // namespace holdfast::agreement
