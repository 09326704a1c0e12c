#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "ledger/ledger.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// The body of Governance::orders, which is also the status for a party that is neither trustee nor overseer.
Result<std::string> orders_json(const Trustee::Impl& self);

/// What orders stopped and stands at `now`, as /v1/orders and the status tell it.
boost::json::array suspensions_json(const ledger::Ledger& ledger, UnixMillis now);

/// The emergencies that stand or wait for their review, as they tell them.
boost::json::array emergencies_json(const ledger::Ledger& ledger, UnixMillis now);

/// Tickets that wait or are open, or with `all` also what became of the last others.
boost::json::array tickets_json(const ledger::Ledger& ledger, UnixMillis now, bool all);

/// Adds "notices", those that wait for each recipient, and "erasure_outcomes". It omits an empty list.
void add_notices_json(boost::json::object& out, const ledger::Ledger& ledger, UnixMillis now);

}  // namespace holdfast::trustee
