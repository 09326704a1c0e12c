#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "importer/table/text_file.h"

namespace holdfast::importer {

/// A text that is previewed before it is read, so that all values of a column can settle how one is meant. The preview
/// covers the whole of a regular file, and the first 4 MiB of a pipe.
class PreviewedText {
 public:
  /// Returns false to stop.
  using OnPiece = std::function<bool(std::string_view)>;
  /// Errors: those of TextFile.
  static Result<PreviewedText> open(InputFile input, const std::string& encoding);

  /// The start of the text: at least its first piece.
  std::string_view head() const { return std::string_view(head_).substr(skipped_); }
  /// Leaves the first bytes of head() out of all later passes.
  void skip(std::size_t bytes) { skipped_ += bytes; }
  bool previews_all() const { return previews_all_; }
  /// May be called several times. A read error ends the preview silently, and read() reports it.
  void preview(const OnPiece& take);
  /// The last pass.
  Result<void> read(const OnPiece& take);
  std::uint64_t read_bytes() const { return file_.read_bytes(); }

 private:
  explicit PreviewedText(TextFile file) : file_(std::move(file)) {}

  TextFile file_;
  std::string head_;
  std::size_t skipped_ = 0;
  bool previews_all_ = true;
};

}  // namespace holdfast::importer
