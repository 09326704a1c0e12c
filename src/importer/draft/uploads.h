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

/// True if the test accounts' files were found by this column, or the user has declared it unrelated.
bool is_decided(const SourceTable& table, const UploadColumn& upload);

/// True if its values are JSON or serialised PHP that names a file.
bool seems_to_list_files(const SampledKey& key);

/// The terms of a file in the mapping, for the values of one key.
struct UploadList {
  std::string key;
  std::string list;         ///< SQL
  std::string names;        ///< as in "*.*.file". Only a last step that is a usual word for a file is spelled out
  std::string relative_to;  ///< SQL, or empty
};

/// `owner` are the columns that a list's row shares with the row that names the original file.
std::vector<UploadList> upload_lists(const SourceTable& table, const Columns& owner);

}  // namespace holdfast::importer::draft
