// The commands for which the word `postgresql` stands in a workload file's `volumes`. A statement has the commands
// themselves, so an upgrade of Holdfast never changes what the parties have signed.
#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

inline constexpr std::string_view kPostgresWord = "postgresql";

/// Sets the method, `save`, `restore-when` and `restore`.
sealed::VolumeSpec with_postgres_commands(sealed::VolumeSpec volume);
bool has_postgres_commands(const sealed::VolumeSpec& volume);

/// Runs `script` as the superuser in PostgreSQL's container. The script can call `sql` and `fail`.
std::vector<std::string> postgres_command(const std::string& script, const std::vector<std::string>& arguments = {});

/// The port that PostgreSQL's options set; empty if they set none.
std::string port_in_postgres_command(const std::vector<std::string>& words);

}  // namespace holdfast::workload
