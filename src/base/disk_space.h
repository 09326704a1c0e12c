#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace holdfast {

/// Error::retry_after_s while a disk is full.
inline constexpr int kRetryAfterFullDisk = 5;

/// True if a full disk or a quota caused the error. It reads the message, because the cause may have passed through
/// another error, a library or a child process.
bool is_out_of_space(const Error& error);

struct DiskSpace {
  /// Of the disk on which `path` is or would be created. A disk that reports no size has room.
  static DiskSpace at(const std::string& path);

  /// True if 64 MiB, or a tenth of a small disk, are free. A failed write may give back a little space, which must
  /// not count.
  bool has_room() const;
  /// What another party may fill. A tenth of the disk stays free, but at most 5 GiB.
  std::uint64_t spare_bytes() const;

  std::uint64_t free_bytes = 0, size_bytes = 0;
  bool has_inodes = true;
};

}  // namespace holdfast
