#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/clock.h"
#include "trustee/read/partial_view.h"

namespace holdfast::trustee {

/// What leaves for a recipient, with what proves it.
struct Disclosure {
  std::string payload;                   ///< JSON object: collection → fields, or an array of rows
  std::uint64_t receipt = 0;             ///< index of its entry in the evidence
  Bytes salt;                            ///< 16 bytes: the entry's digest is SHA-256(salt || payload)
  std::optional<std::uint64_t> version;  ///< of the record, when the flow gives just one
  std::optional<PartialView> view;       ///< of that record, unless this shows it as it is held
  std::optional<UnixMillis> renews_at;   ///< of an aggregate: until then the same figures are all there is
  std::optional<Pseudonym> pseudonym;    ///< of a flow with `erase-within`: how a notice will name the subject
  std::size_t files = 0;                 ///< of an export: how many it lists
};

}  // namespace holdfast::trustee
