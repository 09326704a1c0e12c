// The head of a collection: a small item with its largest key and its newest rows.
//
// Its rows belong to the last chunk, and follow those in that chunk's own item, the tail. An append therefore reads and
// writes only the head. When the head is full, it spills into the tail, which changes no row's position.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "vault/records/chunk.h"

namespace holdfast::vault {

/// Each append rewrites half of this on average, and each spill half a chunk. This size minimises the sum for small
/// rows.
inline constexpr std::size_t kHeadBytes = 448;

/// The part of a head that is authenticated but not encrypted.
struct HeadHeader {
  ChunkHeader rows;
  std::uint64_t tail_id = 0;  ///< of the tail that the head continues
  bool has_name = false;      ///< the collection's name item is known to exist
};

struct Head {
  Chunk rows;
  std::uint64_t tail_id = 0;
  bool has_name = false;
};

/// The encrypted items of a collection's last chunk. A store of an earlier release has no head.
struct StoredTail {
  ChunkHeader header;  ///< of both items together
  Bytes tail;
  std::optional<Bytes> head;
};

}  // namespace holdfast::vault
