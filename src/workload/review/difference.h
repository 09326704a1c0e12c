#pragma once

#include <string>

namespace holdfast::workload {

/// Longer output is cut.
inline constexpr std::size_t kDifferenceBytesMax = 384U << 10;

/// What has changed in one file between two unpacked images: its type, mode and owner, and a unified difference of its
/// text. A line in brackets stands for what cannot be shown. A root is empty for an image without files. The result has
/// no control characters except tabs and line feeds.
std::string describe_difference(const std::string& old_root, const std::string& new_root, const std::string& path);

/// A regular file that is reached without following a link. Empty if there is none, or it is larger than `bytes_max`.
std::string read_in_image(const std::string& root, const std::string& path, std::size_t bytes_max);

}  // namespace holdfast::workload
