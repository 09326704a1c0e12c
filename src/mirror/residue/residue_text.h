// Brings the spellings of a text into one form, for the residue search.
#pragma once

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

}  // namespace holdfast::mirror
