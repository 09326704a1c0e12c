// A row can be changed again or deleted before the mirror reads it. Only the stream then tells which file it named.
#pragma once

#include "mirror/source/change_feed.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

/// The columns from which the mapping computes files and their owners, and those that say whose row it is.
StreamedColumns columns_of_files(const Mapping& mapping, const Catalogue& catalogue);

/// Has PostgreSQL compute the files of each version in `changes`, and remembers them.
Result<void> remember_streamed_files(Connection& source, State& state, const Mapping& mapping,
                                     const Catalogue& catalogue, const Changes& changes);

}  // namespace holdfast::mirror
