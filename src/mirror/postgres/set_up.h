// Prepares a PostgreSQL that has no administrator of its own, such as a workload's.
#pragma once

#include "mirror/source/catalogue.h"

namespace holdfast::mirror {

/// Stores `wal_level` and a limit on the slot's log, if the role is a superuser. The slot outlives the mirror, and
/// PostgreSQL does not start with a logical slot under a lower `wal_level`.
Result<void> store_slot_settings(Connection& source);

/// Adds the command that corrects a missing prerequisite or role. `psql` starts psql as a superuser.
void add_psql_command(Error& error, const Mapping& mapping, const std::string& psql);

}  // namespace holdfast::mirror
