#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::workload {

/// Two blocks of zeros end an archive.
inline constexpr std::size_t kTarEndBytes = 1024;

struct TarMember {
  std::string name, link;  ///< A folder's name has no slash at its end.
  char type = 0;           ///< as find's %y prints it, or 'h' for a hard link
  std::uint64_t size = 0;
  std::int64_t modified_s = 0;
  bool is_sparse = false;  ///< Its content lacks the holes, which `size` includes.
};

/// The headers of a regular file in GNU tar's format. The content follows, padded with tar_padding().
struct TarFile {
  std::string name;
  std::uint64_t mode = 0, user = 0, group = 0, size = 0;
  std::int64_t modified_s = 0;
};
Bytes tar_headers(const TarFile& file);
Bytes tar_padding(std::uint64_t size);

/// Splits an archive in GNU tar's format into its members, as it passes.
class TarReader {
 public:
  /// `on_bytes` gets a member's headers and padded content after its `on_member`.
  TarReader(std::function<Result<void>(const TarMember&)> on_member, std::function<Result<void>(ByteView)> on_bytes)
      : on_member_(std::move(on_member)), on_bytes_(std::move(on_bytes)) {}
  /// Errors: those of both functions; corrupt "workload.archive".
  Result<void> add(ByteView bytes);
  bool is_complete() const { return zero_blocks_ >= 2; }

 private:
  Result<void> read_block();

  std::function<Result<void>(const TarMember&)> on_member_;
  std::function<Result<void>(ByteView)> on_bytes_;
  Bytes headers_;
  TarMember member_;
  std::uint64_t content_bytes_ = 0, long_text_bytes_ = 0, zero_blocks_ = 0;
  bool is_long_link_ = false, has_more_map_ = false;
};

}  // namespace holdfast::workload
