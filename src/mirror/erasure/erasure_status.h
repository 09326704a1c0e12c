// The status's part about erasures and files.
#pragma once

#include <boost/json/object.hpp>

#include "mirror/source/mapping.h"
#include "mirror/state/state.h"
#include "mirror/sync/vault_client.h"
#include "protocol/mirror.h"

namespace holdfast::mirror {

/// These are also metrics.
boost::json::object erasure_counts(State& state);
boost::json::object erasure_details(State& state, const Mapping& mapping);

/// Gives each erasure in the status the `paths` of the files that stay. Errors: those of VaultClient; invalid
/// "mirror.state.foreign".
Result<void> decrypt_paths(boost::json::object& status, VaultClient& vault);

/// The mapped table of the collection with this tag; empty if there is none.
std::string table_of(const Mapping& mapping, std::int64_t tag);

/// The 20 that are due first, or only that of this person.
std::vector<protocol::WaitingErasure> waiting_erasures(State& state, const Mapping& mapping, const std::string& only);

}  // namespace holdfast::mirror
