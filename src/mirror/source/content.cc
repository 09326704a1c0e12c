#include "mirror/source/content.h"

#include <algorithm>
#include <cctype>

namespace holdfast::mirror {
namespace {

bool is_in_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || (c & 0x80) != 0; }

std::vector<std::string> lower_words(std::string_view text) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!is_in_word(text[at])) continue;
    if (at == 0 || !is_in_word(text[at - 1])) out.emplace_back();
    out.back() += static_cast<char>(std::tolower(static_cast<unsigned char>(text[at])));
  }
  return out;
}

bool is_among(const std::string& word, std::string_view list) {
  return list.find(" " + word + " ") != std::string_view::npos;
}

/// True for an empty value, and for a note such as "[deleted]" or "This post was removed."
bool is_filler(const CollectionMapping& mapped, std::string_view key, std::string_view text) {
  constexpr std::size_t kNoteBytesMax = 120;
  constexpr std::string_view kMarks =
      " deleted removed erased redacted anonymised anonymized anonymous ghost null gelöscht entfernt supprimé ";
  constexpr std::string_view kOthers =
      " this the a its post comment message content text file account user author was has been is by of ";
  if (!key.empty() && text.ends_with(key)) text.remove_suffix(key.size());
  if (text == "\\x" || std::ranges::count(mapped.fillers, text) > 0) return true;
  if (text.size() > kNoteBytesMax) return false;
  std::vector<std::string> words = lower_words(text);
  if (std::erase_if(words, [&](const std::string& word) { return is_among(word, kMarks); }) == 0) return words.empty();
  return std::ranges::all_of(words, [&](const std::string& word) { return is_among(word, kOthers); });
}

bool is_sensitive(const agreement::Field& field) {
  const auto categories = {"user.biometric",     "user.contact", "user.demographic", "user.financial",
                           "user.government_id", "user.health",  "user.location"};
  return std::ranges::any_of(categories, [&](const char* category) { return field.category.starts_with(category); });
}

/// The app chooses a label such as the status "open", and no clean-up can blank it.
bool is_free_text(const FieldValue& value) {
  using agreement::FieldType;
  constexpr std::string_view kLabels =
      " status state type kind visibility format language lang locale currency content_type mime_type media_type ";
  const auto is_label_byte = [](char c) { return c > ' ' && c <= '~'; };
  if (is_among(value.field->name, kLabels) && std::ranges::all_of(value.text, is_label_byte)) return false;
  const FieldType type = value.field->type;
  return is_text(type) || type == FieldType::text_list || type == FieldType::json || type == FieldType::bytes;
}

}  // namespace

bool has_content(const CollectionMapping& mapped, std::string_view key, std::span<const FieldValue> values) {
  bool can_be_blanked = !mapped.files.empty(), has_other_value = false;
  for (const FieldValue& value : values) {
    if (value.field->category.starts_with("system")) continue;
    if (!is_free_text(value) && !is_sensitive(*value.field)) {
      has_other_value = has_other_value || !value.text.empty();
      continue;
    }
    // A key can itself be content, such as an address.
    if (!is_filler(mapped, value.text == key ? "" : key, value.text)) return true;
    can_be_blanked = true;
  }
  return has_other_value && !can_be_blanked;
}

std::vector<std::string> assigned_texts(std::string_view sql) {
  std::vector<std::string> out;
  bool is_in_set = false;
  for (std::size_t open = sql.find('\''); open != std::string_view::npos; open = sql.find('\'')) {
    for (const std::string& word : lower_words(sql.substr(0, open)))
      is_in_set = word == "set" || (is_in_set && word != "where");
    std::string text;
    std::size_t at = open + 1;
    for (; at < sql.size() && (sql[at] != '\'' || sql.substr(at).starts_with("''")); ++at) {
      text += sql[at];
      if (sql[at] == '\'') ++at;
    }
    if (is_in_set) out.push_back(std::move(text));
    sql.remove_prefix(std::min(at + 1, sql.size()));
  }
  return out;
}

bool has_own_key(const CollectionMapping& mapped) {
  std::vector<std::string> words = lower_words(mapped.key);
  const std::vector<std::string> table = lower_words(mapped.table);
  std::erase_if(words, [&](const std::string& word) {
    return word == "t" || word == "text" || (!table.empty() && (table.back() == word || table.back() == word + "s"));
  });
  return words.size() == 1 && is_among(words.front(), " id uuid guid ");
}

}  // namespace holdfast::mirror
