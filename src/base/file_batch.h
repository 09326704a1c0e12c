#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace holdfast {

/// Syncs all files on the file system of `descriptor`. False if each must be synced on its own instead; errno is then
/// 0 unless the sync failed. After true, a file may still have a write error to report.
bool sync_file_system(int descriptor);
/// True, with errno set, if a write of the open file has failed. It costs no I/O after sync_file_system.
bool has_write_error(int descriptor);

/// Writes many files below one folder with a shared sync. Until sync() returns, a power cut may lose or damage any of
/// them, so nothing durable may name them yet. Paths are relative to the folder. The implementation is in file.cc.
class FileBatch {
 public:
  explicit FileBatch(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// Creates the file's folders. Readers see the old file or the whole new one.
  Result<void> write(const std::filesystem::path& path, std::string_view content, unsigned mode = 0644);
  /// Includes a file that exists. A process that was killed may have left it unsynced.
  Result<void> add(const std::filesystem::path& path);
  /// The files and their names are on disk on return.
  Result<void> sync();

 private:
  std::filesystem::path folder_;
  std::vector<std::filesystem::path> unsynced_;
};

}  // namespace holdfast
