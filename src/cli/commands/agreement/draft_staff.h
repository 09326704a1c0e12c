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

/// What to do if `document` leaves the app's administrators undecided, which blocks signing. Otherwise empty.
std::string advice_on_open_staff(const DraftTarget& target, const std::string& document);

}  // namespace holdfast::cli
