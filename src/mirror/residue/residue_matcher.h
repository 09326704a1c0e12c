// Finds which of many people's values a text contains. The time depends on the text, and not on the number of values.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>

#include "mirror/residue/names.h"
#include "mirror/residue/residue_text.h"

namespace holdfast::mirror {

/// False for a value that is too short or too common to search for.
bool is_distinctive(std::string_view value);

/// The same for a name.
bool is_searchable_name(std::string_view name);

/// What identifies a person, at present or earlier.
struct Identifiers {
  std::vector<std::string> values;  ///< such as e-mail addresses
  std::vector<std::string> user_names{};
  std::vector<std::string> names{};  ///< real ones
  /// The table and id of each row that stands for the person, such as a persona. Other rows may name only that.
  std::vector<std::pair<std::string, std::string>> intermediates{};
};

/// A value matches in any case and through escapes, but only as whole words. An e-mail address does not match inside a
/// longer one. A number matches in any punctuation, and a phone number with or without its country. Not thread-safe.
class ResidueMatcher {
 public:
  enum class Kind : std::uint8_t {
    value,
    name,
    word,  ///< the whole text is a user name that may also be an ordinary word
    possible,
  };
  struct Match {
    std::uint32_t person = 0;
    Kind kind = Kind::value;
    auto operator<=>(const Match&) const = default;
  };

  /// Values that are not distinctive are ignored, and so are names that cannot be searched for.
  explicit ResidueMatcher(const std::vector<Identifiers>& people);

  bool is_empty() const { return texts_.empty() && numbers_.empty(); }
  /// Each person's surest match, by ascending index. The result lasts until the next call.
  std::span<const Match> find(std::string_view text);

 private:
  struct TextValue {
    std::string text;
    std::uint32_t person = 0;
    std::optional<NameStrength> name;
  };
  struct NumberValue {
    std::uint64_t country = 0;  ///< the calling code; 0 if it is unknown
    std::uint32_t person = 0;
  };

  void add_value(std::string_view value, std::uint32_t person);
  void add_name(std::string_view name, bool is_user_name, std::uint32_t person);
  void add_text(TextValue value);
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
  std::vector<Match> found_;
  std::size_t text_bytes_min_ = 6;  ///< a shorter text has no match
};

}  // namespace holdfast::mirror
