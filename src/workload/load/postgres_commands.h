// The commands that load a dump in PostgreSQL's container.
#pragma once

#include "workload/databases/postgres.h"
#include "workload/load/postgres_dump.h"

namespace holdfast::workload {

/// Prints the database that gets the dump, after creating it if necessary. It prints nothing if there are several to
/// choose from. For a dump of several databases, it prints the container's POSTGRES_DB.
std::vector<std::string> choose_postgres_database(const PostgresOwner& owner, const PostgresDump& dump,
                                                  const std::string& chosen);
/// It reads standard input, and fails on the first error.
std::vector<std::string> psql_command(const PostgresOwner& owner, const std::string& database);
/// It turns an archive into a script.
std::vector<std::string> pg_restore_command(const PostgresOwner& owner);

/// For psql, on one line. It drops what the image's init scripts have put into the database, and creates missing roles.
std::string sql_before_dump(const PostgresDump& dump);
/// For the same session of psql.
std::string sql_after_dump(const PostgresDump& dump);

}  // namespace holdfast::workload
