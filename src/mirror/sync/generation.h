// The state and the server both count the mirror's writes, and the state counts first. A crash can therefore leave it
// ahead, but only a rollback leaves it behind.
#pragma once

#include <cstdint>
#include <string>

#include "mirror/state/state.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

/// Copies the committed generation to a file, which the gateway can read before the mirror runs.
Result<void> publish_generation(State& state);

/// True if the server confirms that the state's disk has gone back in time.
bool is_behind(State& state, VaultClient& vault, const std::string& collection);

/// Commits the state. Pass the result to check_generation before each write of rows.
Result<std::int64_t> advance_generation(State& state);

/// unavailable "mirror.restart" if the state is behind, as on a machine that resumes from a saved memory.
Result<void> check_generation(std::int64_t own, VaultClient& vault, const std::string& collection);

}  // namespace holdfast::mirror
