// The mirror's steps in the rehearsal of a release. They use only the database and the stores, which must be copies:
// one of them erases a person. No error contains an id or a path.
#pragma once

#include "mirror/source/mapping.h"

namespace holdfast::mirror {

/// Some people with uploads, and how many of those exist, as text for require_uploads.
Result<std::string> sample_uploads(const Mapping& mapping);
/// Fails if the mapping no longer finds uploads that `sample` found.
Result<void> require_uploads(const Mapping& mapping, const std::string& sample);
/// Checks the tables, and the names and privileges that the erasure needs.
Result<void> require_fitting_mapping(const Mapping& mapping);
/// Erases one person of each table of people, unless somebody does that by hand.
Result<void> erase_somebody(const Mapping& mapping);

}  // namespace holdfast::mirror
