// The publication and the replication slot, and what PostgreSQL must allow for them.
#pragma once

#include "mirror/source/change_feed.h"

namespace holdfast::mirror {

/// Checks the server's settings and the role, and opens the replication connection. It changes nothing.
/// Errors: invalid "mirror.prerequisites", which lists what an administrator must do.
Result<Connection> check_prerequisites(Connection& source, const Mapping& mapping, const Catalogue& catalogue,
                                       bool is_first_run);

/// Publishes exactly the mapped tables that replication can follow: publishing any other would make the app's updates
/// fail. Errors: invalid "mirror.prerequisites" with the statements, if the role may not run them.
Result<void> update_publication(Connection& source, const Mapping& mapping, const Catalogue& catalogue);

/// Managed services allow neither ALTER SYSTEM nor a superuser.
enum class Hosting : std::uint8_t { self, rds, cloud_sql };
Result<Hosting> read_hosting(Connection& source);
/// How an administrator changes a setting of the server there, as SQL or as an SQL comment.
std::string setting_advice(Hosting hosting, std::string_view name, std::string_view value);

Result<Slot> read_slot(Connection& source, const Mapping& mapping);

/// The statement that drops the tables which the mapping does not name from the publication; empty if there are none.
Result<std::string> unmapped_tables_statement(Connection& source, const Mapping& mapping, const Catalogue& catalogue);

/// The system identifier, the timeline and the database.
Result<std::string> identify_source(Connection& replication);

/// Replaces the slot. It waits for the transactions that are running, so later queries see whatever the slot does not
/// deliver. Errors: conflict "mirror.running".
Result<void> create_slot(Connection& replication, Connection& source, const Mapping& mapping);
Result<void> start_replication(Connection& replication, const Mapping& mapping, const Catalogue& catalogue);

/// Returns a line for each thing that it dropped. Errors: conflict "mirror.running"; invalid "mirror.prerequisites".
Result<std::vector<std::string>> remove_slot_and_publication(const Mapping& mapping);

}  // namespace holdfast::mirror
