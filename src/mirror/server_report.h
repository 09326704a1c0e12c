// Tells the server what others must know without access to the state: whom to withhold, and what fails or waits.
#pragma once

#include "mirror/status.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

/// Sends what has changed, and leaves the trustee's confirmations for take_requests. Nothing may be in flight. It must
/// succeed before the status says that the mirror is current, because a restored app opens then.
Result<void> report_to_server(const std::string& folder, State& state, VaultClient& vault, Health& health);

}  // namespace holdfast::mirror
