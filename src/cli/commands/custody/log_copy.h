// Input and output of the commands that continue a store's log from a copy.
#pragma once

#include <boost/json/fwd.hpp>

#include "cli/evidence/evidence_place.h"
#include "log_copy/restore/restore.h"

namespace holdfast::cli {

void print_missing_writes(const boost::json::array& writes);
void warn_of_gap(const agreement::Gap& gap);

/// Reads a signed note, and undoes what editors and mail programs do to line ends.
Result<std::string> read_note_text(const std::string& path);
Result<Note> read_signed_note(const std::string& path);

}  // namespace holdfast::cli
