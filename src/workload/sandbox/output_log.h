#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "base/process.h"

namespace holdfast::workload {

/// The containers' output, in two files of at most 8 MiB each that only root can read. It can contain personal data, so
/// it goes neither to the terminal nor to the journal. Thread-safe.
class OutputLog {
 public:
  explicit OutputLog(const std::string& folder) : path_(folder + "/output.log") {}

  /// Drops the line if the disk is full.
  void append(const std::string& container, std::string_view line);
  /// The last `lines` lines, or all for 0, of one container or of all. Errors: not_found "workload.logs.none"; those of
  /// read_file.
  Result<std::string> read(std::size_t lines, const std::string& container) const;

 private:
  std::string path_;
  std::mutex mutex_;
  Descriptor file_;  ///< under mutex_
};

}  // namespace holdfast::workload
