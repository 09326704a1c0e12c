#pragma once

#include <functional>
#include <memory>

#include "server/access_log.h"
#include "server/cluster/relay.h"
#include "storage/shared.h"

namespace holdfast::trustee {
class LeaderLink;
class Trustee;
}  // namespace holdfast::trustee

namespace holdfast::server {

/// Serves the main door while another server leads, on threads of its own. It takes connections only while it follows
/// that leader's log, so those that come during a takeover wait. If it cannot follow, `relay` passes them on.
class Follower {
 public:
  using Open = std::function<Result<std::unique_ptr<trustee::Trustee>>(trustee::LeaderLink&)>;

  /// Borrows all but `open`. Errors: as make_peer_tls.
  static Result<std::unique_ptr<Follower>> create(const Config& config, const storage::SharedStore& store, Relay& relay,
                                                  Signals& signals, const AccessLog& log, Open open);
  /// Finishes the requests under way.
  ~Follower();

  /// For each new term. Cuts what waits for the leader before.
  void follow(const storage::Leader& leader);
  /// True once it has followed the log of a leader that was serving.
  bool has_followed() const;

 private:
  class Impl;
  explicit Follower(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::server
