#pragma once

#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast {

/// Writes a file in pieces. Readers see the old file until `commit`, and then the whole new one. Symbolic links are
/// followed, and a pipe or a device is written directly. The implementation is in file.cc, beside write_file.
class FileWriter {
 public:
  explicit FileWriter(std::string path) : path_(std::move(path)) {}
  FileWriter(const FileWriter&) = delete;
  FileWriter& operator=(const FileWriter&) = delete;
  /// Removes what was not committed, because it may hold a key or personal data.
  ~FileWriter();

  Result<void> open(unsigned mode);
  /// Instead of `open`: continues at the current position of the standard output.
  Result<void> open_standard_output();
  Result<void> write(std::string_view bytes) const;
  /// Syncs the file, renames it into place and syncs its folder.
  Result<void> commit();
  /// Where the bytes are until `commit`. Empty for a pipe or a device.
  const std::string& temporary_path() const { return temporary_; }

 private:
  std::string path_, temporary_;
  Descriptor file_;
};

}  // namespace holdfast
