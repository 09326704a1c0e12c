// Brings the spellings of a text into one form, for the residue search.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::mirror {

/// Decodes one level of JSON's escapes, percent-encoding and XML's character references. Returns false, and leaves
/// `out` unspecified, if the text has none.
bool decode_escapes(std::string_view text, std::string& out);

/// Folds case and compatibility forms. In its results, every byte outside ASCII is part of a word: other characters
/// and malformed bytes become ASCII separators. A letter without case is a word by itself, because Chinese, Japanese
/// and Thai put no space before an address.
class TextFolder {
 public:
  /// The result lasts until the next call.
  const std::string& fold(std::string_view text);

 private:
  std::string folded_;
  std::vector<std::string> cache_;  ///< by code point
};

// These are for folded text.
inline constexpr auto kWordBytes = [] {
  std::array<bool, 256> out{};
  for (std::size_t c = 0; c < out.size(); ++c) out[c] = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || c >= 0x80;
  return out;
}();

inline bool is_word_byte(char c) { return kWordBytes[static_cast<unsigned char>(c)]; }

inline std::string_view trim_to_words(std::string_view text) {
  while (!text.empty() && !is_word_byte(text.front())) text.remove_prefix(1);
  while (!text.empty() && !is_word_byte(text.back())) text.remove_suffix(1);
  return text;
}

}  // namespace holdfast::mirror
