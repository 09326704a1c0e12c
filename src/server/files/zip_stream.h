#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"

struct archive;

namespace holdfast::server {

/// Writes a ZIP archive front to back, by libarchive. It does not compress, since videos and pictures do not shrink.
/// Errors: internal "server.fault".
class ZipStream {
 public:
  ZipStream();
  ZipStream(const ZipStream&) = delete;
  ZipStream& operator=(const ZipStream&) = delete;
  ~ZipStream();

  /// `path` is UTF-8.
  Result<void> begin_file(const std::string& path, std::uint64_t size_bytes);
  Result<void> write(ByteView bytes);
  Result<void> finish();
  /// The archive's bytes since the last call.
  Bytes take() { return std::exchange(out_, {}); }

 private:
  Bytes out_;
  archive* archive_;
  bool is_open_ = false;
};

}  // namespace holdfast::server
