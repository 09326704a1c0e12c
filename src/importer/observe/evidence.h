#pragma once

#include "importer/observe/links.h"

namespace holdfast::importer::observe {

/// Writes what a complete recording shows into `source`, before its other keys are guessed.
/// Errors: invalid "cli.draft.people".
Result<People> apply_recording(Source& source, const Recording& recording);

}  // namespace holdfast::importer::observe
