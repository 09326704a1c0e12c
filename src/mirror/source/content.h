// Tells a row that still has a person's content from one that was blanked. It needs no earlier version of the row,
// which the mirror may never have seen.
#pragma once

#include "agreement/plan.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

struct FieldValue {
  const agreement::Field* field = nullptr;
  std::string_view text;  ///< empty for NULL
};

/// True if a text or a sensitive value is left. In a collection with neither, and without files, any value counts.
bool has_content(const CollectionMapping& mapped, std::string_view key, std::span<const FieldValue> values);

/// The constant texts that the SET clauses of a statement assign.
std::vector<std::string> assigned_texts(std::string_view sql);

/// True if the key is the row's own id, so that it finds the row under any owner.
bool has_own_key(const CollectionMapping& mapped);

}  // namespace holdfast::mirror
