#pragma once

#include "cli/draft/source.h"

namespace holdfast::cli::draft {

/// Adds the primary and foreign keys that names and sampled values suggest. Files declare none, and many databases
/// lack some. If no file lists people, it adds an implied table for the people whose ids the files hold.
void infer_keys(Source& source);

}  // namespace holdfast::cli::draft
