// Input and output of the commands that continue a store's log from a copy.
#pragma once

#include <boost/json/fwd.hpp>

#include "cli/evidence/evidence_place.h"
#include "succession/reporter.h"
#include "succession/restore.h"

namespace holdfast::cli {

void print_missing_writes(const boost::json::array& writes);
void warn_of_gap(const agreement::Gap& gap);

succession::Reporter terminal_reporter();
Result<Note> read_signed_note(const std::string& path);

}  // namespace holdfast::cli
