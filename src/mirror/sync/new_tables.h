// Notices personal tables that a migration has added since the mirror's first run.
#pragma once

#include "mirror/source/catalogue.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

/// A sentence for each later table that seems personal, and is neither mapped nor ignored.
Result<std::vector<std::string>> find_new_tables(Connection& source, State& state, const Mapping& mapping,
                                                 const Catalogue& catalogue);

/// True if the name suggests a person's id, or data that identifies a person.
bool seems_personal(const Mapping& mapping, const std::string& column);

}  // namespace holdfast::mirror
