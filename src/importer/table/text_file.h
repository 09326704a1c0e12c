#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "importer/table/input_file.h"

namespace holdfast::importer {

/// A file's text as UTF-8, whatever it was saved as. Its mark says so, or bytes that no other encoding has; otherwise
/// the caller names it: what a byte above 127 means in a code page cannot be seen.
class TextFile {
 public:
  /// `encoding` as iconv knows it; empty: UTF-8, if nothing in the file says otherwise. A file that can be read twice
  /// is looked through first, so that one that is not in its encoding throughout is refused before a row of it is
  /// taken. Errors: not_found "file.missing"; invalid "cli.import.encoding", "cli.import.zipped" (what no text is),
  /// and those of InputFile, which decompresses gzip.
  static Result<TextFile> open(const std::string& path, const std::string& encoding);
  static Result<TextFile> open(InputFile file, const std::string& encoding);

  /// The next piece, of whole characters; empty at the end. invalid "cli.import.encoding"; unavailable
  /// "file.unreadable".
  Result<std::string_view> next();
  /// Can it be read twice?
  bool is_regular() const { return file_.is_regular(); }
  /// Goes back to the text's begin.
  void rewind();
  /// Of the file, read so far.
  std::uint64_t read_bytes() const { return file_.read_bytes(); }

 private:
  class Decoder;
  struct CloseDecoder {
    void operator()(Decoder* decoder) const;
  };
  explicit TextFile(InputFile file) : path_(file.path()), file_(std::move(file)) {}
  Result<void> find_encoding(const std::string& given);
  Result<void> look_through(const std::string& given);
  Result<void> read_piece();
  Error not_in_encoding() const;
  static std::string readings_of(std::string_view raw);

  std::string path_, encoding_;
  InputFile file_;
  std::unique_ptr<Decoder, CloseDecoder> decoder_;  ///< none: the file is UTF-8
  std::string raw_, text_;                          ///< the piece's bytes, and what was made of them
  std::optional<Error> failed_;                     ///< behind text_
  std::size_t mark_bytes_ = 0;                      ///< of the mark at the file's begin
  bool before_mark_ = false;                        ///< the next piece begins with it
  std::uint64_t lines_ = 0;                         ///< lines that ended in what was handed on
};

}  // namespace holdfast::importer
