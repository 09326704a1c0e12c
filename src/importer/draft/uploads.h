// Finds the columns that seem to name files which the app keeps outside its database.
#pragma once

#include <string>
#include <vector>

#include "importer/draft/source.h"

namespace holdfast::importer::draft {

struct UploadColumn {
  std::size_t column = 0;
  std::string path;   ///< SQL for the file's path in its store. It contains no part of a sampled value
  std::string note;   ///< what the reviewer must check about the path
  std::string key{};  ///< in a table of keys and values
};

/// Empty for a table that is not from a database.
std::vector<UploadColumn> upload_columns(const SourceTable& table);

/// True if a key's values are JSON or serialised PHP that names a file.
bool has_lists_of_files(const SourceTable& table);

}  // namespace holdfast::importer::draft
