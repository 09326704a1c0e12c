#pragma once

#include <cstdint>
#include <string>

namespace holdfast::trustee {

struct Erasure {
  std::uint64_t asked = 0, done = 0;  ///< indices of the two entries; 0 when the log had them before (a restore)
  bool had_records = true;            ///< false: only choices or a restriction were held
  bool is_replayed = false;           ///< the result of an earlier request with the same key
  std::string kept{};   ///< JSON objects, separated by commas: one for each legal hold that the erasure placed
  std::string token{};  ///< shows the erasure's progress later (erasure_token.h); empty if `done` is 0
};

}  // namespace holdfast::trustee
