// Keeps the app's administrators equal to the open tickets. Each round reports who has rights, and then grants and
// revokes what the server demands. It has no state on disk, so it may be killed at any moment.
#pragma once

#include <functional>
#include <stop_token>

#include "mirror/source/mapping.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

struct RightsSetup {
  const Mapping& mapping;
  const std::string& folder;
  VaultClient& vault;  ///< No other thread may use it.
  const std::function<void(const std::string&)>& log;
  bool is_restored = false;  ///< The database is from an earlier time, perhaps with the rights of a ticket.
};

/// It needs a thread of its own, because a copy or an erasure can keep the mirror's session busy for minutes.
void keep_rights(const RightsSetup& setup, const std::stop_token& stop);

}  // namespace holdfast::mirror
