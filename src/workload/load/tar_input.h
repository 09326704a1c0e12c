// Tar files of any dialect, as the files of a volume. Errors: as wrong_input.
#pragma once

#include <set>

#include "workload/load/input_file.h"

namespace holdfast::workload {

struct FileSurvey {
  std::uint64_t members = 0;
  std::string top;  ///< the deepest folder that holds all members; empty for the root
  /// The data folders of PostgreSQL, and of MariaDB or MySQL. Each but the root ends with a slash.
  std::set<std::string> postgres_folders, mysql_folders;
  void add(std::string_view path);
};

bool is_tar(ByteView start);
/// Checks the whole archive, and counts the members below `folder`.
Result<FileSurvey> survey_tar(InputFile& in, const std::string& folder);
/// Writes a GNU archive whose root is `folder`. A folder that the input leaves out gets the owner of its first member.
Result<void> copy_tar(InputFile& in, const std::string& folder, const ByteSink& sink);

}  // namespace holdfast::workload
