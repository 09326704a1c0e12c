// Brings the state of an earlier format to the present one. 0.5.0 to 0.7.0 all wrote format 2, so each step looks for
// what is missing, and can be repeated until the format is raised.
#pragma once

#include "mirror/source/engine.h"
#include "mirror/source/mapping.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

/// `check_continuity` is the part of a session's start that needs the migrated state, and that may doubt its people.
Result<void> with_migrated_state(State& state, Connection& source, const Mapping& mapping,
                                 const std::function<Result<void>()>& check_continuity);

}  // namespace holdfast::mirror
