// Finds which of many people's values a text contains. The time depends on the text, and not on the number of values.
#pragma once

#include <cstdint>
#include <span>
#include <unordered_map>

#include "mirror/residue/residue_text.h"

namespace holdfast::mirror {

/// False for a value that is too short or too common to search for.
bool is_distinctive(std::string_view value);

/// A value matches in any case and through escapes, but only as whole words. An e-mail address does not match inside a
/// longer one. A number matches in any punctuation, and a phone number with or without its country. Not thread-safe.
class ResidueMatcher {
 public:
  /// Values that are not distinctive are ignored.
  explicit ResidueMatcher(const std::vector<std::vector<std::string>>& values_by_person);

  bool is_empty() const { return texts_.empty() && numbers_.empty(); }
  /// The indexes of the people, ascending. The result lasts until the next call.
  std::span<const std::uint32_t> find(std::string_view text);

 private:
  struct TextValue {
    std::string text;
    std::uint32_t person = 0;
  };
  struct NumberValue {
    std::uint64_t country = 0;  ///< the calling code; 0 if it is unknown
    std::uint32_t person = 0;
  };

  void add_text(std::string_view text, std::uint32_t person);
  void add_number(const std::string& number, std::uint32_t person);
  void add_to_filter(std::uint64_t key);
  bool passes_filter(std::uint64_t key) const;
  void scan(const std::string& text);
  void match_text(const std::string& text, std::size_t begin);
  void match_number(const std::string& text, std::size_t begin);
  void look_up_number(std::string_view digits, std::uint64_t country);

  std::unordered_multimap<std::uint64_t, TextValue> texts_;  ///< by hash
  std::unordered_multimap<std::uint64_t, NumberValue> numbers_;
  /// A Bloom filter of the numbers, and of each text's hash up to the end of each of its words.
  std::vector<std::uint64_t> filter_;
  TextFolder folder_;
  std::string decoded_, spare_;
  std::vector<std::uint32_t> found_;
};

}  // namespace holdfast::mirror
