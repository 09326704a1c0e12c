// The head of a collection: a small item with its largest key and its newest rows.
//
// Its rows belong to the last chunk, and follow those in that chunk's own item, the tail. An append therefore reads and
// writes only the head. When the head is full, it spills into the tail, which changes no row's position.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/store.h"
#include "vault/records/chunk.h"

namespace holdfast::vault {

/// Each append rewrites half of this on average, and each spill half a chunk. This size minimises the sum for small
/// rows.
inline constexpr std::size_t kHeadBytes = 448;

/// What a head knows of the other items, so that an append need not read them.
struct TailSummary {
  std::uint64_t id = 0;
  bool is_full = false;   ///< the next append must spill, and close the chunk
  bool has_name = false;  ///< the collection's name item is known to exist
};

/// The part of a head that is authenticated but not encrypted.
struct HeadHeader {
  ChunkHeader rows;
  TailSummary tail;
};

struct Head {
  Chunk rows;
  TailSummary tail;
};

/// The encrypted items of a collection's last chunk. A store of an earlier release has no head.
struct StoredTail {
  ChunkHeader header;  ///< of both items together
  Bytes tail;
  std::optional<Bytes> head;
};

/// Consecutive encrypted chunks of a collection.
struct ChunkPage {
  std::vector<storage::Item> full;
  std::optional<StoredTail> last;
  bool has_more = false;
};

/// Reads the chunks whose item keys follow `after`. The page is a snapshot, unless writers keep overtaking the read.
Result<ChunkPage> fetch_chunk_page(const storage::Store& store, const LockerId& locker, CollectionId collection,
                                   ByteView after);

}  // namespace holdfast::vault
