#include "mirror/residue/residue_text.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>

namespace holdfast::mirror {
namespace {

void append_code_point(std::string& out, std::int32_t code) {
  std::array<utf8proc_uint8_t, 4> bytes{};
  out.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(code, bytes.data()));
}

/// The number that fills exactly `size` characters at `begin`. It is negative if there is none.
std::int32_t escaped_number(std::string_view text, std::size_t begin, std::size_t size, int base = 16) {
  if (begin + size > text.size()) return -1;
  std::int32_t number = -1;
  const char* const end = text.data() + begin + size;
  return std::from_chars(end - size, end, number, base).ptr == end ? number : -1;
}

// These three append the meaning of the escape that begins `text`, and return its size. They return 0 if it is none.

std::size_t decode_backslash(std::string_view text, std::string& out) {
  constexpr std::string_view kLetters = "\\\"/bfnrt", kMeanings = "\\\"/\b\f\n\r\t";
  if (text.size() < 2) return 0;
  if (const std::size_t known = kLetters.find(text[1]); known != std::string_view::npos) {
    out += kMeanings[known];
    return 2;
  }
  const std::int32_t unit = text[1] == 'u' ? escaped_number(text, 2, 4) : -1;
  if (unit < 0) return 0;
  const std::int32_t low = (unit & 0xFC00) == 0xD800 && text.substr(6, 2) == "\\u" ? escaped_number(text, 8, 4) : 0;
  const bool is_pair = low >= 0xDC00 && low <= 0xDFFF;
  append_code_point(out, is_pair ? 0x10000 + ((unit & 0x3FF) << 10) + (low & 0x3FF) : unit);
  return is_pair ? 12 : 6;
}

std::size_t decode_percent(std::string_view text, std::string& out) {
  const std::int32_t byte = escaped_number(text, 1, 2);
  if (byte < 0) return 0;
  out += static_cast<char>(byte);
  return 3;
}

std::size_t decode_reference(std::string_view text, std::string& out) {
  const std::string_view name = text.substr(0, text.substr(0, 10).find(';') + 1);
  std::int32_t code = name == "&amp;" ? '&' : name == "&apos;" ? '\'' : name == "&nbsp;" ? ' ' : -1;
  if (name.starts_with("&#"))
    code = name[2] == 'x' ? escaped_number(name, 3, name.size() - 4) : escaped_number(name, 2, name.size() - 3, 10);
  if (code < 0) return 0;
  append_code_point(out, code);
  return name.size();
}

std::string fold_code_point(std::int32_t code) {
  std::array<utf8proc_int32_t, 32> parts{};  // The longest decomposition has 18.
  const auto options = static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD);
  const auto count = utf8proc_decompose_char(code, parts.data(), parts.size(), options, nullptr);
  std::string out;
  std::for_each_n(parts.begin(), std::clamp<utf8proc_ssize_t>(count, 0, parts.size()), [&](std::int32_t part) {
    const std::string_view category = utf8proc_category_string(part);
    const bool is_accent = part >= 0x300 && part <= 0x36F;
    if (part < 0x80 || category == "Ll" || category == "Lu" || is_accent) {
      append_code_point(out, part);
    } else if (category[0] == 'L' || category[0] == 'M' || category[0] == 'N') {
      out += '\x1F';
      append_code_point(out, part);
      out += '\x1F';
    } else {
      out += category == "Pd" ? '-' : part == 0x2019 ? '\'' : ' ';
    }
  });
  return out;
}

char fold_ascii(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

/// Lowers eight bytes at a time. Returns false, and leaves the text unspecified, if it is not all ASCII.
bool lower_if_ascii(std::string& text) {
  constexpr std::uint64_t kEach = 0x0101010101010101, kHigh = kEach * 0x80;
  std::uint64_t seen = 0;
  char *at = text.data(), *const end = at + text.size();
  for (std::uint64_t bytes = 0; end - at >= 8; at += 8) {
    std::memcpy(&bytes, at, 8);
    seen |= bytes;
    // A byte's high bit is set in the first sum from 'A' on, and in the second after 'Z'.
    bytes |= ((bytes + kEach * (0x80 - 'A')) & ~(bytes + kEach * (0x7F - 'Z')) & kHigh) >> 2;
    std::memcpy(at, &bytes, 8);
  }
  for (; at != end; ++at) {
    seen |= static_cast<unsigned char>(*at);
    *at = fold_ascii(*at);
  }
  return (seen & kHigh) == 0;
}

}  // namespace

bool decode_escapes(std::string_view text, std::string& out) {
  const std::size_t first = std::min({text.find('\\'), text.find('%'), text.find('&')});
  if (first == std::string_view::npos) return false;
  out.clear();
  std::size_t copied = 0;
  for (std::size_t i = first; i < text.size(); i = std::max(i + 1, copied)) {
    const char c = text[i];
    if (c != '\\' && c != '%' && c != '&') continue;
    out += text.substr(copied, i - copied);
    copied = i + (c == '\\' ? decode_backslash : c == '%' ? decode_percent : decode_reference)(text.substr(i), out);
  }
  out += text.substr(copied);
  return out.size() != text.size();
}

const std::string& TextFolder::fold(std::string_view text) {
  folded_ = text;
  if (lower_if_ascii(folded_)) return folded_;
  constexpr std::int32_t kCachedMax = 0xFFFF;
  folded_.clear();
  while (!text.empty()) {
    std::int32_t code = static_cast<unsigned char>(text.front());
    const auto size =
        code < 0x80 ? 1
                    : utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text), &code);
    if (size <= 1) {
      folded_ += size == 1 ? fold_ascii(text.front()) : ' ';
    } else if (code > kCachedMax) {
      folded_ += fold_code_point(code);
    } else {
      const auto index = static_cast<std::size_t>(code);
      if (index >= cache_.size()) cache_.resize(index + 1);
      if (cache_[index].empty()) cache_[index] = fold_code_point(code);
      folded_ += cache_[index];
    }
    text.remove_prefix(size < 1 ? 1 : static_cast<std::size_t>(size));
  }
  return folded_;
}

}  // namespace holdfast::mirror
