#pragma once

#include <boost/json/array.hpp>
#include <cstdint>

#include "trustee/governance/declared.h"

namespace holdfast::trustee {

/// The export's `parties`: each party that has a legal name or a contact, as the newest version describes it. Parties
/// and legal names of earlier versions follow, because they may have received data.
boost::json::array list_parties(const Declared& declared, std::uint32_t version_in_force);

}  // namespace holdfast::trustee
