#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "workdir/config/config.h"

namespace holdfast::trustee {
class Trustee;
}  // namespace holdfast::trustee

namespace holdfast::server {

class Relay;
class Signals;
struct LeaderAddress;

struct ServerOptions {
  /// SIGTERM and SIGINT stop the server, SIGHUP reloads its certificates. Borrowed, by one Server at a time.
  Signals* signals = nullptr;
  /// Whose sockets the server takes over; borrowed. Null: it opens its own.
  Relay* relay = nullptr;
  /// With `relay`, at the leader: by which it knows its followers.
  ByteView cluster_key = {};
  /// With `relay`, at a follower, which takes over the main door alone; borrowed.
  const LeaderAddress* leader = nullptr;
};

/// The sockets of a trustee: TLS 1.3 with client certificates, HTTP/1.1, a thread per core.
class Server {
 public:
  /// Listens; answers nobody before run. `trustee` must outlive it.
  /// Errors: invalid "tls.…", "config.address"; unavailable "server.listen".
  static Result<std::unique_ptr<Server>> create(Config config, trustee::Trustee& trustee, ServerOptions options = {});
  ~Server();

  /// Serves until stop. On return every request that was begun has been answered, or its caller was not there to
  /// take the answer within ten seconds; no operation is left half-way.
  Result<void> run();
  /// From any thread; not from a signal handler.
  void stop();
  /// The same, and ends the connections whose requests are under way.
  void abort();
  /// Takes certificate, key and client authorities from their files again, for connections from now on. An error
  /// leaves that address as it was. From any thread.
  Result<void> reload();

  struct Ports {
    std::uint16_t main = 0;
    std::optional<std::uint16_t> evidence;
  };
  Ports ports() const;
  /// Where people sign in, as they type it; empty: nowhere.
  std::string console_url() const;

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::server
