#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace holdfast::evidence {

/// The blob "snapshot/<size>". It lists the chunks of the state and holds the state's end, which is all of a small one.
struct SnapshotManifest {
  struct Chunk {
    Hash hash;  ///< SHA-256 of its blob
    std::uint32_t size_bytes = 0;
    bool ends_piece = true;  ///< false if the follower's piece continues in the next chunk
  };

  std::uint64_t size = 0;  ///< entries that the state includes
  Hash root;               ///< of the tree of that size
  /// 0 or 1. Consecutive snapshots alternate and share no chunk, so one damaged chunk cannot spoil both.
  std::uint8_t side = 0;
  std::vector<Chunk> chunks;
  Bytes last_chunk;

  std::string chunk_name(const Hash& hash) const;
  std::uint64_t state_bytes() const;

  Bytes encode() const;
  /// Nothing if it is damaged or of an unknown format.
  static std::optional<SnapshotManifest> decode(ByteView raw);
};

}  // namespace holdfast::evidence
