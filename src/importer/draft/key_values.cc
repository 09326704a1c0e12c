#include "importer/draft/key_values.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_set>

#include "agreement/taxonomy.h"
#include "base/ascii.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

/// A key with one of these parts is withheld, whether or not it was sampled. A $ stands for the key's end.
constexpr auto kSecretParts =
    std::to_array<std::string_view>({"token", "secret", "passw", "pwd", "session", "otp", "2fa", "mfa", "nonce",
                                     "credential", "recovery", "backup", "salt", "hash", "key$", "keys$", "pass$"});

bool has_secret_part(const std::string& key) {
  const std::string name = ascii_lower(key) + "$";
  return std::ranges::any_of(kSecretParts, [&](std::string_view part) { return name.find(part) != std::string::npos; });
}

std::unordered_set<std::string> words_of_names(const Source& source, const std::vector<PersonTable>& people) {
  std::unordered_set<std::string> out;
  for (const PersonTable& each : people) {
    const SourceTable& table = source.tables[each.table];
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      const SourceColumn& column = table.columns[at];
      const std::string category = category_of(table, at, true).name;
      if (!agreement::covers("user.name", category) && !is_listed(category, "user.contact.email user.account.username"))
        continue;
      for (const std::string& value : column.sorted_ids.empty() ? column.sample : column.sorted_ids) {
        for (std::string& word : split_words(value.substr(0, value.find('@')))) {
          if (word.front() > '9') out.insert(std::move(word));
        }
      }
    }
  }
  return out;
}

/// True for a structure with a member such as "reset_token".
bool has_secret_member(const std::string& value) {
  const auto has = [lower = ascii_lower(value)](const char* ending) { return lower.find(ending) != std::string::npos; };
  return is_structured(value) && (has("token\"") || has("secret\"") || has("password\"") || has("hash\""));
}

/// A key is judged like a column of its name.
Category category_of_key(const SourceTable& table, const SampledKey& key, bool of_people) {
  return category_of({.name = table.name, .columns = {{.name = key.name, .sql_type = "text", .sample = key.values}}}, 0,
                     of_people);
}

}  // namespace

bool is_identifier(const std::string& key) {
  constexpr std::size_t kBytesMax = 64;
  constexpr std::ptrdiff_t kDigitsMax = 2;
  return !key.empty() && key.size() <= kBytesMax &&
         ascii_lower(key).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.") == std::string::npos &&
         std::ranges::count_if(key, [](char c) { return c >= '0' && c <= '9'; }) <= kDigitsMax;
}

std::optional<KeyValueColumns> key_value_columns(const SourceTable& table) {
  constexpr std::size_t kColumnsMax = 8;
  const auto ending_in = [&table](std::string_view endings, std::string_view types) {
    Columns out;
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      const SourceColumn& column = table.columns[at];
      const Words words = split_words(column.name);
      if (column.unusable.empty() && is_listed(column.sql_type, types) && !words.empty() &&
          is_listed(words.back(), endings))
        out.push_back(at);
    }
    return out;
  };
  const Columns keys = ending_in("key name property attribute", "text enum"),
                values = ending_in("value val", "text json jsonb");
  if (table.columns.size() > kColumnsMax || keys.size() != 1 || values.size() != 1 || table.is_unique(keys))
    return std::nullopt;
  return KeyValueColumns{keys.front(), values.front()};
}

void mark_keys_to_show(Source& source, const std::vector<PersonTable>& people) {
  // Among many people, somebody is called like any common word.
  constexpr std::size_t kCommonRowsMin = 10;
  if (std::ranges::all_of(source.tables, [](const SourceTable& table) { return table.sampled_keys.empty(); })) return;
  const std::unordered_set<std::string> names = words_of_names(source, people);
  for (SourceTable& table : source.tables) {
    for (SampledKey& key : table.sampled_keys) {
      const auto is_name = [&names](const std::string& word) { return names.contains(word); };
      key.may_be_shown = is_identifier(key.name) &&
                         (key.rows >= kCommonRowsMin || std::ranges::none_of(split_words(key.name), is_name));
    }
  }
}

std::vector<KeyKind> kinds_of_keys(const SourceTable& table, const Category& rest, bool of_people,
                                   const std::vector<std::string>& file_keys, std::size_t others_max) {
  const KeyValueColumns columns = key_value_columns(table).value_or(KeyValueColumns());
  const std::string credentials = "user.authorization.credentials";
  std::vector<KeyKind> out{{"", rest, ""},
                           {"secrets", {credentials, "its keys are named like tokens or passwords, or hold some"}, ""}};
  for (const SampledKey& key : table.sampled_keys) {
    if (has_secret_part(key.name)) continue;
    Category category = category_of_key(table, key, of_people);
    if (is_secret(category.name) || std::ranges::any_of(key.values, has_secret_member)) {
      if (key.may_be_shown)
        out[1].keys.push_back(key.name);
      else
        out[0].category = {credentials, "one of its keys holds a secret, and may be personal itself"};
      continue;
    }
    const bool has_files = std::ranges::count(file_keys, key.name) > 0;
    if (has_files) category = {"user.content", "the values name uploaded files"};
    const bool is_given = !table.columns[columns.value].category.empty();
    if (!key.may_be_shown || !category.is_sure() || is_given || std::ranges::any_of(key.values, is_structured))
      continue;
    const std::string suffix = has_files ? "files" : category.name.substr(category.name.find('.') + 1);
    const auto kind = std::ranges::find(out, suffix, &KeyKind::suffix);
    if (kind != out.end()) {
      kind->keys.push_back(key.name);
    } else if (out.size() - 2 < others_max) {
      out.push_back({suffix, std::move(category), "", {key.name}});
    }
  }
  const std::string is_named_secret = fmt::format("lower({}) {} '{}'", sql_exact_text(table, columns.key),
                                                  sql_matches(table), fmt::join(kSecretParts, "|"));
  const auto secret_or = [&](const std::vector<std::string>& keys) {
    return keys.empty() ? is_named_secret : is_named_secret + " OR " + has_key_among(table, keys);
  };
  std::vector<std::string> recognised;
  for (KeyKind& kind : out) {
    std::ranges::sort(kind.keys);
    recognised.insert(recognised.end(), kind.keys.begin(), kind.keys.end());
    kind.condition = has_key_among(table, kind.keys);
  }
  out[0].condition = fmt::format("({}) IS NOT TRUE", secret_or(recognised));
  out[1].condition = secret_or(out[1].keys);
  return out;
}

std::string has_key_among(const SourceTable& table, const std::vector<std::string>& keys) {
  return fmt::format("{} IN ('{}')", sql_exact_text(table, key_value_columns(table).value_or(KeyValueColumns()).key),
                     fmt::join(keys, "', '"));
}

bool is_structured(std::string_view value) {
  return value.starts_with('{') || value.starts_with('[') || value.starts_with("a:") || value.starts_with("O:");
}

}  // namespace holdfast::importer::draft
