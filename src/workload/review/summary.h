// Condenses what differs between two images into what a signer reads, without I/O.
#pragma once

#include <map>
#include <span>

#include "protocol/review.h"
#include "workload/image/archive.h"
#include "workload/review/file_changes.h"

namespace holdfast::workload {

using NamedValues = std::map<std::string, std::string>;

/// Adds the installed packages of dpkg's `status` file or apk's `installed` file, with their versions.
void add_packages(std::string_view list, NamedValues& out);

/// One line of at most `bytes_max` bytes, and a mark if it was cut.
std::string shortened(std::string_view text, std::size_t bytes_max);

struct ImageFacts {
  ImageConfig config{};
  NamedValues packages{};
};

/// Each list has at most `rows_max` rows. Folders are merged into their parents until they fit.
protocol::ImageChanges summarise(const ImageFacts& before, const ImageFacts& after, const TreeChanges& files,
                                 std::size_t rows_max);

}  // namespace holdfast::workload
