#pragma once

#include <atomic>
#include <memory>

#include "base/stream.h"
#include "workload/image/decompress.h"

struct archive;

namespace holdfast::workload {

/// How many bytes of a file or folder have been read. Another thread reports it.
using ReadCount = std::atomic<std::uint64_t>;

/// invalid "workload.load.input".
std::unexpected<Error> wrong_input(const std::string& what);
std::unexpected<Error> cut_input(const std::string& what);

/// The content of a file that is plain, or compressed with gzip, bzip2, xz or zstd. Errors: as wrong_input.
class InputFile {
 public:
  /// It borrows `count`.
  static Result<std::unique_ptr<InputFile>> open(const std::string& path, ReadCount& count);
  InputFile(Decompressor file, ReadCount& count) : file_(std::move(file)), count_(count) {}
  InputFile(const InputFile&) = delete;
  InputFile& operator=(const InputFile&) = delete;
  ~InputFile();

  /// Both return fewer bytes only at the end. The view is valid until the next call.
  Result<ByteView> peek(std::size_t bytes);
  Result<ByteView> read(std::size_t bytes = kChunkBytes);
  Result<void> copy_to(const ByteSink& sink);

  static constexpr std::size_t kChunkBytes = 256U << 10;

 private:
  static ssize_t read_stored(archive* reader, void* self, const void** bytes);

  Decompressor file_;
  ReadCount& count_;
  archive* reader_ = nullptr;
  Bytes content_;
  std::size_t used_ = 0;  ///< of content_
  bool has_ended_ = false, has_failed_ = false;
};

/// Passes on a file without decompressing it.
Result<void> copy_stored(const std::string& path, ReadCount& count, const ByteSink& sink);

}  // namespace holdfast::workload
