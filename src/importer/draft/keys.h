#pragma once

#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// Adds the primary and foreign keys that names and sampled values suggest. Files declare none, and many databases
/// lack some. If no file lists people, it adds an implied table for the people whose ids the files hold.
void infer_keys(Source& source);

/// True for the id of a link that can lead to any table, which Rails and Django store next to a type.
bool is_polymorphic(const SourceTable& table, std::size_t column);

}  // namespace holdfast::importer::draft
