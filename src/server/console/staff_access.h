// How a party's staff sign in to the console, and which routes their sessions can use.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "base/note.h"
#include "server/routes/routes.h"

namespace holdfast::server {

/// The sign-in of the member of `party`'s staff who signed `challenge`. Errors: refused "staff.power".
Result<Grant> staff_grant(const Service& service, const std::string& party, const Note& challenge);

/// The member `staff` of a session's JSON.
boost::json::object describe_staff(const Service& service, const Caller& caller);

/// Refuses every route that is neither public nor listed for a power, so a new route is closed to staff.
Result<void> check_staff_access(Service& service, const Operation& operation, const Caller& caller);

}  // namespace holdfast::server
