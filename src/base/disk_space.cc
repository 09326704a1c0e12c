#include "base/disk_space.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>

namespace holdfast {

bool is_out_of_space(const Error& error) {
  constexpr std::array kCauses{"no space left on device", "disk quota exceeded", "disk is full"};
  return std::ranges::any_of(kCauses,
                             [&](const char* cause) { return ::strcasestr(error.what.c_str(), cause) != nullptr; });
}

DiskSpace DiskSpace::at(const std::string& path) {
  constexpr std::uint64_t kInodesMin = 16;
  std::error_code ignored;
  struct statvfs disk {};
  for (auto place = std::filesystem::absolute(path, ignored); ::statvfs(place.c_str(), &disk) != 0;
       place = place.parent_path()) {
    if (!place.has_relative_path()) return {};
  }
  // Btrfs has no fixed number of inodes, and reports 0.
  return {disk.f_bavail * disk.f_frsize, disk.f_blocks * disk.f_frsize,
          disk.f_files == 0 || disk.f_favail >= kInodesMin};
}

std::uint64_t DiskSpace::spare_bytes() const {
  if (size_bytes == 0) return UINT64_MAX;
  return free_bytes - std::min({free_bytes, size_bytes / 10, std::uint64_t{5} << 30});
}

bool DiskSpace::has_room() const {
  constexpr std::uint64_t kRoomBytes = 64U << 20;
  return has_inodes && free_bytes >= std::min(kRoomBytes, size_bytes / 10);
}

}  // namespace holdfast
