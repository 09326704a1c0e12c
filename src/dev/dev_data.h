#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/draft/collection_match.h"
#include "importer/table/guess.h"

namespace holdfast::dev {

/// The first row of a file, by the names of fields; of others than texts there may be none.
using FirstRow = std::map<std::string, std::string>;

/// A file of rows, and where they go.
struct DataFile {
  std::string path;
  agreement::CollectionIndex collection = 0;
  FirstRow first;
  std::string subject() const { return first.contains("subject") ? first.at("subject") : std::string(); }
};

/// `given`: "profile=people.csv", or the file alone when it can be seen where its rows belong: the fields fit one
/// collection, or several of which one has the file's name. `id_column`: of the subject's id.
/// Errors: not_found "file.missing"; invalid "cli.dev.data".
Result<DataFile> place_data(const agreement::Plan& plan, const std::string& given, const std::string& id_column);

/// A file for a trial, which goes on whatever the columns are called.
struct TrialData {
  DataFile file;
  std::optional<importer::ColumnGuess> guess;  ///< of a table whose columns are not called as the fields are
  std::optional<Error> why_not;      ///< it is not imported
  std::vector<std::string> format_options{};  ///< of `holdfast import`, such as --sheet and --date-format
};
/// As place_data, but what does not fit is no error: that leaves not_found "file.missing", and a collection that the
/// agreement does not have. A workbook can give several tables. People come before the rows that reference them.
/// With `only`, it returns the tables of that one of `given`; the other files still show whose rows it holds.
Result<std::vector<TrialData>> place_trial_data(const agreement::Plan& plan, const std::vector<std::string>& given,
                                                const importer::draft::MatchOptions& options,
                                                const std::string& only = {});

/// The words of `holdfast import` that say how the columns are taken.
std::vector<std::string> column_words(const TrialData& data, const std::string& id_column);

}  // namespace holdfast::dev
