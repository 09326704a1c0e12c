// Compares the files of two unpacked images. It follows no link, and ignores times.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::workload {

struct ImageTree {
  std::string root;  ///< empty: an image without files
  /// The paths of its uncompressed layers, lowest first. Equal names have equal contents. Nothing if they are unknown.
  std::optional<std::vector<std::string>> layers{};
};

struct FileChange {
  enum class Kind : std::uint8_t { added, changed, removed };
  std::string path;  ///< from the root, which is "/"
  Kind kind = Kind::changed;
  bool is_new_program = false;  ///< It is executable, and was not before.
  bool operator==(const FileChange&) const = default;
};

struct TreeLimits {
  std::uint64_t files = 2'000'000, changes = 200'000;
  std::uint64_t bytes = std::uint64_t{32} << 30;  ///< read for comparing contents
  std::chrono::seconds time{300};
};

struct TreeChanges {
  std::vector<FileChange> changes;  ///< sorted within each folder. A folder is listed only for its own mode or owner.
  std::uint64_t files = 0;          ///< in the new image, without folders
  std::vector<std::string> left_out{};
};

TreeChanges compare_trees(const ImageTree& before, const ImageTree& after, const TreeLimits& limits,
                          const std::stop_token& stop);

}  // namespace holdfast::workload
