// Finds the collections that an agreement has for files, for `holdfast dev --data`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agreement/plan.h"
#include "importer/table/guess.h"

namespace holdfast::importer::draft {

struct FileToMatch {
  std::string path;
  std::string collection;  ///< empty: any
};

struct MatchOptions {
  std::string subject;   ///< the column of the subject's id, in the files that have it
  std::string encoding;  ///< of the files that are not UTF-8
};

/// A file, or one sheet of a workbook, and how to import it.
struct MatchedTable {
  agreement::CollectionIndex collection = 0;
  ColumnGuess columns;
  std::vector<std::string> format_options;       ///< of `holdfast import`. Times without a zone are taken as UTC
  std::map<std::string, std::string> first_row;  ///< by field name, with the id as "subject"
};

/// Reads the files as `agreement new` does, so that they fit the agreement that was drafted from them, also after
/// fields were added or removed. Returns the tables of each file: none if it cannot be read or fits no collection.
std::vector<std::vector<MatchedTable>> match_files(const agreement::Plan& plan, const std::vector<FileToMatch>& files,
                                                   const MatchOptions& options);

}  // namespace holdfast::importer::draft
