// Tables of keys and values, such as wp_usermeta, in which each key holds another kind of data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "importer/draft/categories.h"
#include "importer/draft/people.h"

namespace holdfast::importer::draft {

struct KeyValueColumns {
  std::size_t key = 0, value = 0;
};
/// Nothing for an ordinary table.
std::optional<KeyValueColumns> key_value_columns(const SourceTable& table);

/// True for a programmer's name, which needs no escaping in SQL. Several digits are probably an id or a hash.
bool is_identifier(const std::string& key);

/// Sets SampledKey::may_be_shown. An app can build a key from a person's name or from a hash.
void mark_keys_to_show(Source& source, const std::vector<PersonTable>& people);

/// The rows whose values have one category.
struct KeyKind {
  std::string suffix;  ///< of its collection's name
  Category category;
  std::string condition;  ///< SQL on `t`
  std::vector<std::string> keys{};
};

/// Each row meets the condition of exactly one kind. The first has the keys that are not recognised, and no suffix.
/// The second has the secrets, including keys that are named like one and appear later. At most `others_max` follow.
/// `rest` is the category of the whole column, and `file_keys` are those whose values name uploads.
std::vector<KeyKind> kinds_of_keys(const SourceTable& table, const Category& rest, bool of_people,
                                   const std::vector<std::string>& file_keys, std::size_t others_max);

/// A condition on `t`. The keys are among those that may be shown.
std::string has_key_among(const SourceTable& table, const std::vector<std::string>& keys);

/// True for JSON and for PHP's serialize(), which can hold several kinds of data.
bool is_structured(std::string_view value);

}  // namespace holdfast::importer::draft
