#include "server/lifecycle/cluster.h"

#include "base/pause.h"
#include "trustee/trustee.h"

namespace holdfast::cli {
namespace {

constexpr std::chrono::milliseconds kContendEvery{100};

}  // namespace

Result<bool> follow_leaders(storage::SharedStore& store, server::Relay& relay, server::Follower& follower,
                            const server::AccessLog& log, const std::function<Result<void>()>& on_ready) {
  const std::string host = store.own_host(), addresses = relay.addresses(host);
  for (std::string term, last; !relay.is_stopping(); std::this_thread::sleep_for(kContendEvery)) {
    HF_TRY(const storage::Leader leader, store.contend(addresses));
    const bool is_new = std::exchange(term, leader.term) != leader.term;
    if (is_new) {
      relay.follow(leader, host);
      follower.follow(leader);
    }
    if (leader.is_self) {
      if (!last.empty())
        log.event(server::LogLevel::warn, "cluster.leading", "this server is taking over from " + last);
      return true;
    }
    if (term.empty()) continue;
    if (is_new) log.event(server::LogLevel::warn, "cluster.following", (last = leader.name) + " is the leader");
    if (store.has_keys()) HF_CHECK(on_ready());
  }
  return false;
}

std::jthread watch_term(const storage::SharedStore& store, const trustee::Trustee& trustee, server::Server& server,
                        const server::AccessLog& log) {
  return std::jthread([&](const std::stop_token& stop) {
    while (pause_for(kContendEvery, stop)) {
      const auto ready = trustee.ready();
      if (!store.is_deposed() && (ready || !evidence::is_closed_for_good(ready.error()))) continue;
      log.event(server::LogLevel::error, "cluster.deposed",
                "this server can no longer write; it will follow the next leader and needs no restart");
      return server.stop();
    }
  });
}

}  // namespace holdfast::cli
