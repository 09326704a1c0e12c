#pragma once

#include <functional>
#include <thread>

#include "server/access_log.h"
#include "server/cluster/follower.h"
#include "server/cluster/relay.h"
#include "storage/shared.h"

// What `holdfast serve` does beside serving when it shares its store with other servers.
namespace holdfast::cli {

/// Follows whoever leads, until this server is elected (true) or asked to stop (false). `on_ready` is called
/// whenever it could take over from a leader.
Result<bool> follow_leaders(storage::SharedStore& store, server::Relay& relay, server::Follower& follower,
                            const server::AccessLog& log, const std::function<Result<void>()>& on_ready);

/// Stops `server` when another has taken over, or when its log is closed for good and another should. Borrows all.
std::jthread watch_term(const storage::SharedStore& store, const trustee::Trustee& trustee, server::Server& server,
                        const server::AccessLog& log);

}  // namespace holdfast::cli
