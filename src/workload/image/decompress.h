#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/process.h"

struct gzFile_s;
struct ZSTD_DCtx_s;

namespace holdfast::workload {

/// Reads a plain, gzip or zstd file. libarchive would not verify gzip's checksum, and refuses the windows of
/// `zstd --long`.
class Decompressor {
 public:
  /// A long window takes up to 2 GiB of memory.
  static Result<Decompressor> open(const std::string& path, bool allows_long_window);

  /// The next bytes, which are valid until the next call; empty at the end. Nothing if the file is damaged or cut.
  std::optional<ByteView> next();
  /// How much of the file has been read.
  std::uint64_t offset() const;

 private:
  Decompressor(gzFile_s* file, bool allows_long_window);
  bool read_stored();

  std::unique_ptr<gzFile_s, int (*)(gzFile_s*)> file_;
  std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> zstd_;
  Bytes stored_, content_;
  std::size_t used_ = 0;  ///< of stored_
  bool allows_long_window_, is_first_ = true, is_in_frame_ = false;
};

/// How many bytes an image may still unpack to.
struct SizeBudget {
  std::uint64_t bytes_max = 0, used = 0;
  /// Errors: invalid "workload.image.large".
  Result<void> take(std::uint64_t bytes);
};

/// Passes the content of a plain, gzip or zstd file to `sink`. Errors: invalid "workload.image.damaged"; those of the
/// budget and the sink.
Result<void> read_decompressed(const std::string& path, SizeBudget& budget, const ByteSink& sink);

std::unexpected<Error> damaged_image(const std::string& what);

}  // namespace holdfast::workload
