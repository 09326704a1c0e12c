// Counts a mirror's writes, so that a state that has gone back in time is noticed.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/store.h"

namespace holdfast::vault {

/// It is 0 before the party's first write.
Result<std::uint64_t> mirror_generation(const storage::Store& store, std::string_view party);
/// It is on disk on return.
Result<void> set_mirror_generation(storage::Store& store, std::string_view party, std::uint64_t generation);

}  // namespace holdfast::vault
