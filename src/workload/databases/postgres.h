// The commands that save and restore a volume whose engine is `postgresql`. They must restore every stored dump.
#pragma once

#include "sealed/provenance/workload_spec.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

inline constexpr std::string_view kPostgresWord = "postgresql";

inline bool is_postgres(const sealed::VolumeSpec& volume) {
  return volume.engine == sealed::VolumeSpec::Engine::postgresql;
}

/// The running server that owns a volume. If it is empty, the commands look in the container's PGDATA.
struct PostgresOwner {
  std::string port, identity;
};
/// Prints what parse_postgres_owner reads. It runs in the volume's folder.
inline constexpr const char* kFindPostgresScript =
    R"sh(find . -maxdepth 6 -name postmaster.pid -type f -printf '\0' -exec head -c 4096 {} ';' || :)sh";
/// The server that started last, if it listens on TCP. The stock image's temporary server does not.
std::optional<PostgresOwner> parse_postgres_owner(std::string_view printed);

/// Runs `script` as the superuser in PostgreSQL's container, and fails if another server answers. The script can call
/// `sql` and `fail`.
std::vector<std::string> postgres_command(const PostgresOwner& owner, const std::string& script,
                                          const std::vector<std::string>& arguments = {});
/// It prints nothing until it has fixed its view of the databases whose OIDs are in `held`.
std::vector<std::string> postgres_save_command(const PostgresOwner& owner, const std::vector<std::string>& held);
std::vector<std::string> postgres_restore_command(const PostgresOwner& owner);

/// Prints what parse_listed_server reads. It reads the catalogues, and with `counts_rows` each table.
std::vector<std::string> postgres_inventory_command(const PostgresOwner& owner, bool counts_rows);

/// It prepares the statements, and runs none.
std::vector<std::string> postgres_schema_command(const PostgresOwner& owner, const SchemaCheck& check);

/// The port that PostgreSQL's options set; empty if they set none.
std::string port_in_postgres_command(const std::vector<std::string>& words);

}  // namespace holdfast::workload
