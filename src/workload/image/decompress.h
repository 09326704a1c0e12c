#pragma once

#include <cstdint>
#include <string>

#include "base/process.h"

namespace holdfast::workload {

/// How many bytes an image may still unpack to.
struct SizeBudget {
  std::uint64_t bytes_max = 0, used = 0;
  /// Errors: invalid "workload.image.large".
  Result<void> take(std::uint64_t bytes);
};

/// Passes the content of a plain, gzip or zstd file to `sink`. Errors: invalid "workload.image.damaged"; those of the
/// budget and the sink.
Result<void> read_decompressed(const std::string& path, SizeBudget& budget, const ByteSink& sink);

tl::unexpected<Error> damaged_image(const std::string& what);

}  // namespace holdfast::workload
