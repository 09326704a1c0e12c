// Decisions about the objects at a place, without I/O.
#pragma once

#include <functional>

#include "trustee/place/format.h"

namespace holdfast::place {

/// Of the whole objects, newest first.
std::vector<Object> newest_first(std::vector<Object> objects, Object::Kind kind);

/// Returns how many of this server's entries the place has. `is_ours`: the server's log continues this object.
/// conflict "backup.place.taken" if writing would destroy another history.
Result<std::uint64_t> check_writer(std::span<const Object> objects, std::uint64_t generation,
                                   const std::function<bool(const Object&)>& is_ours);

/// Returns the units of `known` that the next backup may refer to, sorted by id. The others are sent again, because
/// their pack is gone, mostly dead, or one of too many small ones.
std::vector<Location> reusable_units(std::vector<Location> known, std::span<const Object> objects);

/// What failed runs have left, and nothing needs.
std::vector<Object> leftovers(std::vector<Object> objects, std::span<const Location> known);
/// What `backup`, which has `units`, makes unnecessary.
std::vector<Object> superseded(std::vector<Object> objects, const Object& backup, std::span<const Location> units);

/// The packs that have `units`. corrupt "backup.place.damaged" if one is missing.
Result<std::vector<Object>> packs_of(std::span<const Location> units, std::span<const Object> objects);

}  // namespace holdfast::place
