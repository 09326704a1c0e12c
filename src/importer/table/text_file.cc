#include "importer/table/text_file.h"

#include <fmt/format.h>
#include <unicode/ucnv.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <array>
#include <utility>

#include "importer/table/file_kind.h"

namespace holdfast::importer {
namespace {

/// Appends the text of `raw`, which may end within a character unless `is_last`. Returns false at bytes that are not
/// in the encoding, and `out` then ends before them.
bool decode(UConverter& converter, std::string_view raw, bool is_last, std::string& out) {
  const char* from = raw.data();
  std::u16string wide;
  UErrorCode status = U_BUFFER_OVERFLOW_ERROR;
  for (std::size_t used = 0; status == U_BUFFER_OVERFLOW_ERROR; used = wide.size()) {
    status = U_ZERO_ERROR;
    wide.resize(used + raw.size() + 2);
    UChar* to = &wide[used];
    ucnv_toUnicode(&converter, &to, wide.data() + wide.size(), &from, raw.data() + raw.size(), nullptr,
                   static_cast<UBool>(is_last), &status);
    wide.resize(static_cast<std::size_t>(to - wide.data()));
  }
  UErrorCode unpaired = U_ZERO_ERROR;
  std::int32_t size = 0;
  out.resize(3 * wide.size());
  u_strToUTF8(out.data(), static_cast<std::int32_t>(out.size()), &size, wide.data(),
              static_cast<std::int32_t>(wide.size()), &unpaired);
  out.resize(static_cast<std::size_t>(size));
  return U_SUCCESS(status) != 0 && U_SUCCESS(unpaired) != 0;
}

}  // namespace

void TextFile::CloseConverter::operator()(UConverter* converter) const { ucnv_close(converter); }

Result<TextFile> TextFile::open(const std::string& path, const std::string& encoding) {
  HF_TRY(InputFile file, InputFile::open(path));
  return open(std::move(file), encoding);
}

Result<TextFile> TextFile::open(InputFile file, const std::string& encoding) {
  HF_CHECK(require_text(file));
  TextFile out(std::move(file));
  HF_CHECK(out.open_converter(encoding));
  if (out.is_regular()) HF_CHECK(out.look_through());
  return out;
}

Result<void> TextFile::open_converter(const std::string& given) {
  HF_CHECK(read_piece());
  UErrorCode status = U_ZERO_ERROR;
  std::int32_t mark_bytes = 0;
  const char* const marked =
      ucnv_detectUnicodeSignature(raw_.data(), static_cast<std::int32_t>(raw_.size()), &mark_bytes, &status);
  encoding_ = marked ? marked : given.empty() ? "UTF-8" : given;
  raw_.erase(0, mark_bytes_ = static_cast<std::size_t>(mark_bytes));
  converter_.reset(ucnv_open(encoding_.c_str(), &status));
  ucnv_setToUCallBack(converter_.get(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &status);
  if (U_SUCCESS(status) != 0) return {};
  return fail(Code::invalid, "cli.import.encoding", encoding_,
              "unknown encoding; expected a name such as utf-8, utf-16le, windows-1252 or iso-8859-2");
}

/// All of it, then from its begin.
Result<void> TextFile::look_through() {
  for (bool more = true; more;) {
    const auto piece = next();
    // Of a file that the disk does not give whole, what can be read is taken, and then it is told.
    if (!piece && piece.error().code != Code::unavailable) return std::unexpected<Error>(piece.error());
    more = piece && !piece->empty();
  }
  rewind();
  return {};
}

void TextFile::rewind() {
  file_.rewind();
  raw_.clear();
  text_.clear();
  failed_.reset();
  before_mark_ = true;
  lines_ = 0;
  ucnv_reset(converter_.get());
}

Result<void> TextFile::read_piece() {
  auto read = file_.read(raw_);
  if (std::exchange(before_mark_, false)) raw_.erase(0, mark_bytes_);
  if (!read && read.error().code == Code::unavailable) read.error().where += fmt::format(":line {}", lines_ + 1);
  return read;
}

/// Of what stands behind text_.
Error TextFile::not_in_encoding() const {
  const auto line = lines_ + 1 + static_cast<std::uint64_t>(std::ranges::count(text_, '\n'));
  return {Code::invalid, "cli.import.encoding", fmt::format("{}:line {}", path_, line),
          fmt::format("this line is not {} text; save the file as UTF-8 (Excel: CSV UTF-8), or name its encoding, as "
                      "in --encoding windows-1252 or --encoding utf-16le",
                      encoding_)};
}

Result<std::string_view> TextFile::next() {
  lines_ += static_cast<std::uint64_t>(std::ranges::count(text_, '\n'));
  text_.clear();
  for (bool is_last = false; text_.empty() && !failed_ && !is_last; raw_.clear()) {
    if (!file_.at_end()) HF_CHECK(read_piece());
    is_last = file_.at_end();
    const bool is_valid = decode(*converter_, raw_, is_last, text_);
    // UTF-16 without a mark passes for UTF-8, but no header has a zero byte.
    const bool has_zero = lines_ == 0 && text_.find('\0') < text_.find('\n');
    if (has_zero) text_.clear();
    if (!is_valid || has_zero) failed_ = not_in_encoding();
  }
  if (text_.empty() && failed_) return std::unexpected<Error>(*failed_);
  return std::string_view(text_);
}

}  // namespace holdfast::importer
