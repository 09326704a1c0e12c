#pragma once

#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer {

/// Checks the limit on the expansion of gzip files and workbooks: 64 MiB plus 200 times the compressed size.
/// invalid "cli.import.expansion".
Result<void> check_expansion(std::uint64_t compressed_bytes, std::uint64_t expanded_bytes, const std::string& path);

/// The bytes of a file or a pipe. Input that begins as gzip is decompressed, whatever its name is.
class InputFile {
 public:
  /// not_found "file.missing".
  static Result<InputFile> open(const std::string& path);

  /// The first piece, which shows what kind of file this is. The first read returns it too.
  std::string_view head() const { return head_; }
  /// Appends the next piece to `out`. After an error, every call returns that error.
  /// Errors: invalid "cli.import.gzip", "cli.import.expansion"; unavailable "file.unreadable".
  Result<void> read(std::string& out);
  bool at_end() const { return ended_ && !head_pending_ && !failed_; }
  /// Only a regular file can be rewound.
  void rewind();

  const std::string& path() const { return path_; }
  bool is_regular() const { return is_regular_; }
  bool is_gzip() const { return gzip_ != nullptr; }
  /// The position in the file, in compressed bytes.
  std::uint64_t read_bytes() const { return read_bytes_; }

 private:
  struct Gzip;
  struct CloseGzip {
    void operator()(Gzip* gzip) const;
  };
  InputFile() = default;
  void start();
  Result<void> read_stored(std::string& out);
  Result<void> read_inflated(std::string& out);

  std::string path_, head_;
  std::unique_ptr<std::ifstream> file_;
  std::unique_ptr<Gzip, CloseGzip> gzip_;
  std::optional<Error> failed_;
  std::uint64_t read_bytes_ = 0;
  bool is_regular_ = false, head_pending_ = false, ended_ = false;
};

}  // namespace holdfast::importer
