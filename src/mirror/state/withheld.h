// The running mirror locks its state, so it lists the records that it withholds (former_rows.h) in a file for
// `compare`.
#pragma once

#include "mirror/state/state.h"

namespace holdfast::mirror {

/// The text whose keyed hash stands for a record.
std::string withheld_name(std::int64_t collection, std::string_view subject, std::string_view key);

/// Writes the file if the list has changed. Errors: those of write_file.
Result<void> publish_withheld(const std::string& folder, State& state);

/// The hashes in ascending order; none if the folder has no list. Errors: those of read_file.
Result<std::vector<std::int64_t>> read_withheld(const std::string& folder);

}  // namespace holdfast::mirror
