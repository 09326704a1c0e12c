#include "importer/table/text_file.h"

#include <fmt/format.h>
#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "importer/table/file_kind.h"

namespace holdfast::importer {
namespace {

struct Mark {
  std::string_view bytes, encoding;
};
/// Unicode 15, §23.8. Those of UTF-32 first, since one of them begins as one of UTF-16.
constexpr std::array<Mark, 5> kMarks{{{{"\xFF\xFE\0\0", 4}, "UTF-32LE"},
                                      {{"\0\0\xFE\xFF", 4}, "UTF-32BE"},
                                      {"\xEF\xBB\xBF", "UTF-8"},
                                      {"\xFF\xFE", "UTF-16LE"},
                                      {"\xFE\xFF", "UTF-16BE"}}};

/// Of the character that begins with `first`, in UTF-8.
std::size_t character_bytes(char first) {
  const auto byte = static_cast<unsigned char>(first);
  return byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : byte >= 0xC0 ? 2 : 1;
}

/// How many bytes at the end of `text` begin a character that ends behind it.
std::size_t unfinished(std::string_view text) {
  for (std::size_t back = 1; back <= std::min<std::size_t>(3, text.size()); ++back) {
    const char c = text[text.size() - back];
    if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) return character_bytes(c) > back ? back : 0;
  }
  return 0;
}

/// Where `text` stops being UTF-8.
std::size_t good_bytes(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size() && at + character_bytes(text[at]) <= text.size() &&
         is_utf8(text.substr(at, character_bytes(text[at])))) {
    at += character_bytes(text[at]);
  }
  return at;
}

/// Bytes above 127, by what they are in UTF-8. In a code page few of them happen to make a letter.
struct Letters {
  std::uint64_t good = 0, odd = 0;
  void count(std::string_view text) {
    for (std::size_t i = 0; i < text.size();) {
      const std::size_t size = character_bytes(text[i]);
      const bool letter = size > 1 && is_utf8(text.substr(i, size));
      if (letter) ++good;
      if (!letter && static_cast<unsigned char>(text[i]) >= 0x80) ++odd;
      i += letter ? size : 1;
    }
  }
  bool mostly_utf8() const { return good > odd; }
};

/// Is the file UTF-8, if not throughout, and more than ASCII?
bool is_mostly_utf8(const std::string& path) {
  auto file = InputFile::open(path);
  Letters letters;
  for (std::string piece; file && !file->at_end() && file->read(piece); piece.clear()) letters.count(piece);
  return letters.mostly_utf8();
}

}  // namespace

/// iconv, over pieces that may be cut within a character.
class TextFile::Decoder {
 public:
  static std::unique_ptr<Decoder, CloseDecoder> open(const std::string& encoding) {
    const iconv_t handle = iconv_open("UTF-8", encoding.c_str());
    if (handle == reinterpret_cast<iconv_t>(-1)) return nullptr;
    return std::unique_ptr<Decoder, CloseDecoder>(new Decoder(handle));
  }
  ~Decoder() { iconv_close(handle_); }
  Decoder(const Decoder&) = delete;
  Decoder& operator=(const Decoder&) = delete;

  /// Appends the text of `raw`, and leaves of it what begins a character. False where it has none: `out` ends there.
  bool decode(std::string& raw, std::string& out) {
    char* in = raw.data();
    std::size_t left = raw.size();
    bool good = true;
    while (left > 0) {
      std::array<char, 8192> buffer;
      char* to = buffer.data();
      std::size_t room = buffer.size();
      const bool done = iconv(handle_, &in, &left, &to, &room) != static_cast<std::size_t>(-1);
      const int why = errno;
      out.append(buffer.data(), static_cast<std::size_t>(to - buffer.data()));
      if (done || why == EINVAL) break;
      if (why == E2BIG) continue;
      good = false;
      break;
    }
    raw.erase(0, raw.size() - left);
    return good;
  }

 private:
  explicit Decoder(iconv_t handle) : handle_(handle) {}
  iconv_t handle_;
};

void TextFile::CloseDecoder::operator()(Decoder* decoder) const { delete decoder; }

/// What the letters of `raw` above ASCII are in those encodings that have them all, most likely first, each told with
/// what to type. In the order of their code points, so that no value shows.
std::string TextFile::readings_of(std::string_view raw) {
  struct Page {
    const char *name, *where;
  };
  constexpr std::array<Page, 10> pages{{{"windows-1252", "Western Europe, America"},
                                        {"windows-1250", "Central Europe"},
                                        {"windows-1251", "Cyrillic"},
                                        {"windows-1254", "Turkish"},
                                        {"windows-1253", "Greek"},
                                        {"windows-1257", "Baltic"},
                                        {"cp932", "Japanese"},
                                        {"gb18030", "Chinese"},
                                        {"cp949", "Korean"},
                                        {"cp850", "DOS"}}};
  constexpr std::size_t shown = 12;
  struct Reading {
    std::string letters, told;
    std::size_t signs = 0, page = 0;
  };
  std::vector<Reading> readings;
  for (const Page& page : pages) {
    const auto decoder = Decoder::open(page.name);
    std::string rest(raw.substr(0, raw.find_last_of("\r\n"))), text;
    if (!decoder || !decoder->decode(rest, text) || !rest.empty()) continue;
    std::set<std::string_view> letters;
    for (std::size_t i = 0, size = 0; i < text.size(); i += size) {
      size = character_bytes(text[i]);
      if (size > 1) letters.insert(std::string_view(text).substr(i, size));
    }
    Reading reading;
    std::size_t told = 0;
    for (auto letter = letters.begin(); letter != letters.end() && told < shown; ++letter, ++told) {
      reading.letters += *letter;
    }
    // Below À there are signs, as £ and ³, and no name has one.
    reading.signs = static_cast<std::size_t>(
        std::ranges::count_if(letters, [](std::string_view letter) { return letter < "\u00C0" || letter > "\uE000"; }));
    const auto same = std::ranges::find(readings, reading.letters, &Reading::letters);
    reading.told = fmt::format("--encoding {} ({})", page.name, page.where);
    reading.page = readings.size();
    if (same == readings.end()) readings.push_back(std::move(reading));
  }
  std::ranges::sort(readings, {}, [](const Reading& reading) { return std::pair(reading.signs, reading.page); });
  std::string out;
  for (const Reading& reading : readings)
    out += fmt::format("{}{} reads {}", out.empty() ? "" : "; ", reading.told, reading.letters);
  return out;
}

Result<TextFile> TextFile::open(const std::string& path, const std::string& encoding) {
  HF_TRY(InputFile file, InputFile::open(path));
  return open(std::move(file), encoding);
}

Result<TextFile> TextFile::open(InputFile file, const std::string& encoding) {
  HF_CHECK(require_text(file));
  TextFile out(std::move(file));
  HF_CHECK(out.find_encoding(encoding));
  if (out.is_regular()) HF_CHECK(out.look_through(encoding));
  return out;
}

Result<void> TextFile::find_encoding(const std::string& given) {
  HF_CHECK(read_piece());
  encoding_ = given.empty() ? "UTF-8" : given;
  const auto mark = std::ranges::find_if(kMarks, [this](const Mark& each) { return raw_.starts_with(each.bytes); });
  if (mark != kMarks.end()) {
    encoding_ = mark->encoding;
    mark_bytes_ = mark->bytes.size();
  } else if (given.empty() && raw_.size() >= 4 && (raw_[0] == '\0') != (raw_[1] == '\0') &&
             (raw_[0] == '\0') == (raw_[2] == '\0') && (raw_[1] == '\0') == (raw_[3] == '\0')) {
    encoding_ = raw_[0] == '\0' ? "UTF-16BE" : "UTF-16LE";  // a header of Latin letters, without a mark
  }
  raw_.erase(0, mark_bytes_);
  std::string upper = encoding_;
  std::ranges::transform(upper, upper.begin(), [](char c) { return c >= 'a' && c <= 'z' ? c - 32 : c; });
  if (upper == "UTF-8" || upper == "UTF8") {
    encoding_ = "UTF-8";
    return {};
  }
  decoder_ = Decoder::open(encoding_);
  if (decoder_) return {};
  return fail(Code::invalid, "cli.import.encoding", encoding_,
              "unknown encoding; expected a name such as utf-8, windows-1252 or iso-8859-2 (iconv -l lists them all)");
}

/// All of it, then from its begin.
Result<void> TextFile::look_through(const std::string& given) {
  const bool code_page = decoder_ && !encoding_.starts_with("UTF-");
  if (code_page && is_mostly_utf8(path_)) {
    return fail(
        Code::invalid, "cli.import.encoding", path_,
        fmt::format("this file is UTF-8, and reading it as {} would garble its letters; omit --encoding", given));
  }
  for (bool more = true; more;) {
    const auto piece = next();
    // Of a file that the disk does not give whole, what can be read is taken, and then it is told.
    if (!piece && piece.error().code != Code::unavailable) return tl::unexpected<Error>(piece.error());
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
  if (decoder_) decoder_ = Decoder::open(encoding_);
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
  const std::string place = fmt::format("{}:line {}", path_, line);
  if (decoder_) {
    return {Code::invalid, "cli.import.encoding", place,
            fmt::format("this line is not valid {}; save the file as UTF-8 (Excel: CSV UTF-8), or name its encoding "
                        "with --encoding",
                        encoding_)};
  }
  Letters letters;
  letters.count(text_);
  letters.count(raw_);
  if (letters.mostly_utf8()) {
    return {
        Code::invalid, "cli.import.encoding", place,
        "the file is mostly UTF-8, but this line is not: the file mixes two encodings, or is damaged; fix this line"};
  }
  const std::string readings = readings_of(raw_);
  return {Code::invalid, "cli.import.encoding", place,
          "the file is not UTF-8; save it as UTF-8 (Excel: CSV UTF-8), or name its encoding" +
              (readings.empty() ? ", as iconv -l lists it: --encoding NAME"
                                : ". Choose the one that shows the right letters: " + readings)};
}

Result<std::string_view> TextFile::next() {
  for (std::size_t at = text_.find('\n'); at != std::string::npos; at = text_.find('\n', at + 1)) ++lines_;
  text_.clear();
  while (text_.empty() && !failed_) {
    if (!file_.at_end()) HF_CHECK(read_piece());
    if (raw_.empty()) break;
    bool good = true;
    if (decoder_) {
      good = decoder_->decode(raw_, text_);
    } else {
      const std::size_t whole = raw_.size() - (file_.at_end() ? 0 : unfinished(raw_));
      good = is_utf8(std::string_view(raw_).substr(0, whole));
      text_.assign(raw_, 0, good ? whole : good_bytes(raw_));
      raw_.erase(0, text_.size());
    }
    if (!good || (file_.at_end() && !raw_.empty())) {
      failed_ = not_in_encoding();
      break;
    }
  }
  if (text_.empty() && failed_) return tl::unexpected<Error>(*failed_);
  return std::string_view(text_);
}

}  // namespace holdfast::importer
