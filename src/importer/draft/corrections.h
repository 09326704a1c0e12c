#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// What the user knows better than the rules. Names match in any case.
struct Corrections {
  std::vector<std::string> people;      ///< "TABLE", or "TABLE=ID_COLUMN"
  std::vector<std::string> owners;      ///< "TABLE.COLUMN"
  std::vector<std::string> excluded;    ///< "TABLE" or "TABLE.COLUMN"
  std::vector<std::string> categories;  ///< "TABLE.COLUMN=CATEGORY"
  std::vector<std::string> fates{};     ///< "TABLE=delete", "detach", "keep" or "unrelated"; also for "TABLE.COLUMN"
  std::string encoding{};               ///< of MySQL's columns that are not Unicode: "utf-8", or their own
};

/// The labels of the text columns whose character set leaves open what their bytes mean.
std::vector<std::string> ambiguous_texts(const Source& source);

/// Records them in the tables. invalid "cli.draft.name", "cli.draft.category".
Result<void> apply_corrections(Source& source, const Corrections& corrections);
/// Maps columns that name uploads, each given as "TABLE.COLUMN=FOLDER". The tables must have their samples, which show
/// how a value becomes a path. invalid "cli.draft.name", "cli.draft.answer".
Result<void> add_upload_folders(Source& source, const std::vector<std::string>& folders);

}  // namespace holdfast::importer::draft
