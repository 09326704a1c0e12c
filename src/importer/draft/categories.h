// Proposes a Fideslang category for a column, from its name, type and values and from its table.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// The category of a column that was not recognised. Every prohibition on personal data covers it.
inline constexpr std::string_view kUnsureCategory = "user";

struct Category {
  std::string name;
  std::string reason;
  bool is_sure() const { return name != kUnsureCategory; }
};

/// What a column's name and type mean in any table. In a table of people, "name" also counts.
std::optional<Category> category_by_name(std::string_view column, FieldType type, bool of_people);
Category category_of(const SourceTable& table, std::size_t column, bool of_people);
/// The category of a table's keys, times and references.
Category category_of_rows(const SourceTable& table, bool of_people);

/// True for passwords, their hashes, and tokens.
bool is_secret(std::string_view category);
/// True for the data of GDPR Articles 9 and 10, for government ids, and for payment cards.
bool is_sensitive(std::string_view category);

}  // namespace holdfast::importer::draft
