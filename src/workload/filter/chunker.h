#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::workload {

inline constexpr std::size_t kChunkBytesMax = 2U << 20;

/// Cuts a stream where its content says, so that a change alters only the chunks around it. In a tar archive, a large
/// file has chunks of its own, and small files share chunks of about 32 KiB.
class Chunker {
 public:
  enum class Cuts : std::uint8_t { by_content, also_at_members };
  explicit Chunker(std::function<Result<void>(Bytes)> emit, Cuts cuts = Cuts::also_at_members)
      : emit_(std::move(emit)), cuts_(cuts) {}
  Result<void> write(ByteView bytes);
  Result<void> finish();

 private:
  Result<void> take_block(ByteView block);
  bool starts_chunk(ByteView header);
  Result<void> cut();

  std::function<Result<void>(Bytes)> emit_;
  Cuts cuts_;
  Bytes block_, chunk_;
  std::uint64_t rolling_hash_ = 0;
  bool is_in_large_file_ = false;
};

}  // namespace holdfast::workload
