// Notices rows of people whose erasure has ended, as in a table that a corrected mapping adds. The mirror only reports
// them, because the app may have given the id to somebody else since.
#pragma once

#include "mirror/source/row_source.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

/// Call it for each row whose subject is no person whom the state knows.
void note_row_without_person(State& state, const RowSource& source, const SourceRow& row);

/// A sentence for each table that has such rows.
std::vector<std::string> find_leftovers(State& state, const Mapping& mapping);

}  // namespace holdfast::mirror
