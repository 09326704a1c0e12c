// Finds the SQL that gives an upload's path from its row.
#pragma once

#include <set>

#include "importer/observe/links.h"

namespace holdfast::importer::observe {

/// Sets SourceTable::seen_uploads, for the tables whose links are known.
void add_uploads(Source& source, const Recording& recording, const Activity& activity, const Issued& issued);

/// The files that appeared in the states from `first` to `last`.
std::vector<std::string> new_files(const Recording& recording, std::size_t first, std::size_t last);
/// Those of the sorted `files` that are at `path` or are its variants, or that are below it if it is a prefix.
std::vector<std::string> files_at(const std::vector<std::string>& files, const std::string& path, bool is_prefix,
                                  const std::string& variants = "");

}  // namespace holdfast::importer::observe
