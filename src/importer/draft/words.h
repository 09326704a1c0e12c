// Names of tables and columns, taken apart so that they can be compared across spellings.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::importer::draft {

using Words = std::vector<std::string>;

/// Lower-case ASCII words: "billingAddress2" is billing, address, 2, and "Straße" is strasse. Greek and Cyrillic are
/// transliterated. A run of other letters becomes the word "?".
Words split_words(std::string_view name);
/// The words without anything between them.
std::string joined(std::span<const std::string> words);

/// True if `word` is in `list`, whose words are separated by single spaces.
bool is_listed(std::string_view word, std::string_view list);
bool any_listed(std::span<const std::string> words, std::string_view list);
/// The part of a noun that its singular and plural share in most European languages.
std::string_view noun_stem(std::string_view word);
/// True if the two are the singular or plural of one noun, as far as their endings show.
bool is_same_noun(std::string_view one, std::string_view other);
/// As is_listed, for the singular or the plural.
bool is_listed_noun(std::string_view word, std::string_view list);

/// True for "num_users", "users_number" and "user_count", but not for "num_client".
bool is_counter(const Words& words);

/// What a column identifies: customer for "customer_id", "id_customer" and "Customernumber", and no word for "id".
/// Nothing if the name is not that of an identifier.
std::optional<Words> identified_by(std::string_view column);

/// Gives out names that the agreement language accepts, each once.
class Names {
 public:
  /// `wanted` in snake case. `fallback` serves where that is no name: "2fa" becomes "column_2fa".
  std::string take(std::string_view wanted, std::string_view fallback);

 private:
  std::set<std::string> taken_;
};

}  // namespace holdfast::importer::draft
