// What `agreement new` says and proposes about the app's administrators.
#pragma once

#include <string>

#include "cli/commands/agreement/draft_target.h"

namespace holdfast::cli {

/// Adds what to check about administrators to `proposal`, for an app that is not confined.
void note_administrators(const importer::draft::Source& source, importer::draft::Proposal& proposal);

/// The same for `document`, the target's extended text, which it returns. A confined app gets the term `staff` only as
/// a comment, because its adoption takes the administrators' rights, and closes the ports until a mirror runs.
std::string propose_staff_term(const DraftTarget& target, const std::string& document,
                               const importer::draft::Source& source, importer::draft::Proposal& proposal);

}  // namespace holdfast::cli
