#pragma once

#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::server {

/// The files that wait for a workload's gateway (protocol/uploads.h). They are outside the store, so no backup has
/// them. A thread deletes those that have expired. Thread-safe, and each call blocks.
class UploadShelf {
 public:
  /// The sender chooses `tag`, and gives other content another one.
  struct Key {
    std::string workload, name, tag;
  };
  /// It creates `folder` for the first upload. `bytes_max` is for all workloads together.
  UploadShelf(std::string folder, std::uint64_t bytes_max);

  /// {"uploads":[{"name","tag","bytes","complete","at"}]}
  std::string list(const std::string& workload);
  /// Replaces an upload of this name with another tag. A repeat does no harm. A write to a pack's volume makes the
  /// pack incomplete. Errors: invalid "workload.upload.name"; conflict "workload.upload.offset"; exhausted
  /// "workload.upload.full".
  Result<void> write(const Key& key, std::uint64_t offset, ByteView bytes, bool is_last);
  /// Up to kUploadPieceBytes of a complete upload. Errors: not_found "workload.upload.unknown".
  Result<Bytes> read(const Key& key, std::uint64_t offset);
  /// "pack" stands for all parts of the pack.
  Result<void> remove(const std::string& workload, const std::string& name);

 private:
  struct Item : Key {
    std::string path;
    std::uint64_t bytes = 0;
    std::filesystem::file_time_type at;
  };
  /// Deletes what has expired, and returns the rest. The caller holds `mutex_`.
  std::vector<Item> sweep() const;
  Result<std::string> path_of(const Key& key) const;

  const std::string folder_;
  const std::uint64_t bytes_max_;
  std::mutex mutex_;  ///< guards the folder
  std::jthread sweeper_;
};

}  // namespace holdfast::server
