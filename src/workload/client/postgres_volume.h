// The commands for which the word `postgresql` stands in a workload file's `volumes`. A statement has the commands
// themselves, so an upgrade of Holdfast never changes what the parties have signed.
#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::cli {

inline constexpr std::string_view kPostgresWord = "postgresql";

/// Sets the method, `save`, `restore-when` and `restore`.
sealed::VolumeSpec with_postgres_commands(sealed::VolumeSpec volume);

}  // namespace holdfast::cli
