#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "importer/table/input_file.h"

struct UConverter;

namespace holdfast::importer {

/// A file's text as UTF-8. Its byte order mark names its encoding, or else the caller does.
class TextFile {
 public:
  /// `encoding` as ICU knows it; empty: UTF-8. A file that can be read twice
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
  struct CloseConverter {
    void operator()(UConverter* converter) const;
  };
  explicit TextFile(InputFile file) : path_(file.path()), file_(std::move(file)) {}
  Result<void> open_converter(const std::string& given);
  Result<void> look_through();
  Result<void> read_piece();
  Error not_in_encoding() const;

  std::string path_, encoding_;
  InputFile file_;
  std::unique_ptr<UConverter, CloseConverter> converter_;
  std::string raw_, text_;                          ///< the piece's bytes, and what was made of them
  std::optional<Error> failed_;                     ///< behind text_
  std::size_t mark_bytes_ = 0;                      ///< of the mark at the file's begin
  bool before_mark_ = false;                        ///< the next piece begins with it
  std::uint64_t lines_ = 0;                         ///< lines that ended in what was handed on
};

}  // namespace holdfast::importer
