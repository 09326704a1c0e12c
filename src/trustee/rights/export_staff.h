// On which days the administrators of an app could see a person's data, for that person's export.
#pragma once

#include <boost/json/array.hpp>

#include "ledger/ledger.h"
#include "trustee/governance/declared.h"

namespace holdfast::trustee {

/// Oldest first. The log does not say whose data they opened, so the list is the same for everybody.
boost::json::array list_staff_access(const Declared& declared, const ledger::Ledger& ledger, UnixMillis now);

}  // namespace holdfast::trustee
