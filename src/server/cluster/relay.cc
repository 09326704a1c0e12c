#include "server/cluster/relay.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <functional>
#include <set>
#include <sstream>
#include <thread>

#include "server/http/listen.h"
#include "server/lasting.h"
#include "storage/rados_format.h"

namespace holdfast::server {

namespace asio = boost::asio;
using boost::system::error_code;
using trustee::Async;
using trustee::kNoThrow;

namespace {

constexpr std::size_t kRelayDoors = 4, kMainDoor = 0, kPeersDoor = 3;  // in the order of Door
constexpr std::chrono::milliseconds kRelayRetry{25};
/// A connection waits for a leader for so much longer than a takeover may take.
constexpr std::chrono::seconds kRelayPatience{30};

using RelayTargets = std::array<std::optional<Tcp::endpoint>, kRelayDoors>;

/// Builds of one version can differ in the store's format. A follower of an earlier format would misread records
/// until it notices the upgrade.
std::string version_suffix() { return fmt::format(" {}+store.{}", HOLDFAST_VERSION, storage::kRadosFormat); }

/// "HOST", "IP PORT" for each door, "VERSION"; port 0 for a door that there is not. Another machine's loopback is out
/// of reach.
RelayTargets relay_targets(const std::string& addresses, const std::string& own_host) {
  std::istringstream in(addresses);
  std::string host, ip;
  in >> host;
  RelayTargets out;
  for (auto& target : out) {
    std::uint16_t port = 0;
    in >> ip >> port;
    error_code wrong;
    const auto address = asio::ip::make_address(ip, wrong);
    if (!wrong && port != 0 && (!address.is_loopback() || host == own_host)) target.emplace(address, port);
  }
  return out;
}

/// A caller's connection, and the one to the leader that carries it on.
struct RelayLink {
  RelayLink(Tcp::socket accepted, std::set<RelayLink*>& all)
      : caller(std::move(accepted)), leader(caller.get_executor()), links(all) {
    links.insert(this);
  }
  ~RelayLink() { links.erase(this); }
  RelayLink(const RelayLink&) = delete;
  RelayLink& operator=(const RelayLink&) = delete;

  /// A caller of whom nothing was passed on yet stays, for the next leader.
  void cut() {
    error_code ignored;
    leader.close(ignored);
    if (is_joined) caller.close(ignored);
  }
  /// The leader resets a party that is suspended. What still waits here for it must not arrive either.
  void reset() {
    error_code ignored;
    if (is_joined) caller.set_option(asio::socket_base::linger(true, 0), ignored);
    cut();
  }

  Tcp::socket caller, leader;
  bool is_joined = false;
  std::set<RelayLink*>& links;
};

Async<void> relay_bytes(std::shared_ptr<RelayLink> link, Tcp::socket& from, Tcp::socket& to) {
  std::array<char, 16u << 10> buffer;
  for (;;) {
    const auto [unread, size] = co_await from.async_read_some(asio::buffer(buffer), kNoThrow);
    if (unread == asio::error::eof) break;
    if (unread) co_return link->reset();
    const auto [unwritten, sent] = co_await asio::async_write(to, asio::buffer(buffer.data(), size), kNoThrow);
    if (unwritten) co_return link->reset();
  }
  error_code ignored;
  to.shutdown(Tcp::socket::shutdown_send, ignored);
}

/// Nobody reads from the leader while the caller takes nothing, so its reset is waited for by itself.
void heed_reset(const std::shared_ptr<RelayLink>& link) {
  link->leader.async_wait(Tcp::socket::wait_error, [weak = std::weak_ptr(link)](const error_code& cancelled) {
    const auto alive = weak.lock();
    int error = 0;
    socklen_t size = sizeof error;
    if (alive && !cancelled) ::getsockopt(alive->leader.native_handle(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) alive->reset();
  });
}

/// The leader's own bounds do not reach a caller that stops reading from this server. Small buffers leave what is
/// unsent with the leader, which knows whether it may still go.
void tune_relayed(Tcp::socket& socket, std::chrono::milliseconds idle) {
  error_code ignored;
  socket.set_option(Tcp::no_delay(true), ignored);
  const auto millis = static_cast<unsigned>(idle.count());
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &millis, sizeof millis);
  const int unsent = 16 << 10;
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
}

}  // namespace

struct Relay::Impl {
  explicit Impl(const Config& config)
      : bounds(config.bounds), patience(kRelayPatience + config.rados.value_or(RadosConfig{}).takeover) {}

  Async<void> pause() {
    asio::steady_timer timer(io, kRelayRetry);
    co_await timer.async_wait(kNoThrow);
  }

  Async<bool> accept_one(std::size_t door) {
    if (!leader.is_self && (door != kMainDoor || passes_main) && links.size() < bounds.connections) {
      auto [error, socket] = co_await acceptors[door]->async_accept(kNoThrow);
      if (!error) {
        asio::co_spawn(io, carry(std::make_shared<RelayLink>(std::move(socket), links), door), asio::detached);
        co_return true;
      }
    }
    co_await pause();
    co_return !stop.stop_requested();
  }

  Async<void> carry(std::shared_ptr<RelayLink> link, std::size_t door) {
    for (const auto end = std::chrono::steady_clock::now() + patience;;) {
      if (const auto target = targets[door]) {
        const auto [error] = co_await link->leader.async_connect(*target, kNoThrow);
        if (!error && link->leader.is_open()) break;
        link->cut();
      } else if (!leader.term.empty()) {
        co_return;
      }
      if (std::chrono::steady_clock::now() > end) co_return;
      co_await pause();
    }
    link->is_joined = true;
    tune_relayed(link->caller, bounds.idle);
    tune_relayed(link->leader, bounds.idle);
    error_code ignored;
    link->leader.set_option(asio::socket_base::receive_buffer_size(64 << 10), ignored);
    // A request that has failed must not arrive later. Asio's own option would be cleared with the socket.
    const linger drop_unsent{1, 0};
    ::setsockopt(link->leader.native_handle(), SOL_SOCKET, SO_LINGER, &drop_unsent, sizeof drop_unsent);
    heed_reset(link);
    asio::co_spawn(io, relay_bytes(link, link->caller, link->leader), asio::detached);
    co_await relay_bytes(link, link->leader, link->caller);
    // Closing at once would reset a caller that still sends, and it would lose the answer that refuses it.
    for (const auto end = std::chrono::steady_clock::now() + bounds.handshake;
         link.use_count() > 1 && std::chrono::steady_clock::now() < end;) {
      co_await pause();
    }
    link->cut();
  }

  /// The other servers are refused from now on, and so hold their callers for the next leader.
  void refuse_connections() {
    for (auto& acceptor : acceptors) {
      if (acceptor) ::shutdown(acceptor->native_handle(), SHUT_RDWR);
    }
  }

  const Bounds bounds;
  const std::chrono::microseconds patience;
  std::set<RelayLink*> links;  // before `io`, whose end destroys those that are left
  asio::io_context io{1};
  std::array<std::optional<Tcp::acceptor>, kRelayDoors> acceptors;
  std::array<Tcp::endpoint, kRelayDoors> bound;
  storage::Leader leader;
  RelayTargets targets;
  bool passes_main = false;
  std::stop_token stop;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
  std::jthread thread;
};

Relay::Relay(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Relay::~Relay() { impl_->io.stop(); }

Result<std::unique_ptr<Relay>> Relay::create(const Config& config, std::stop_token stop) {
  raise_file_limit(3 * config.bounds.connections);  // one that waited for this server's own election takes three
  auto impl = std::make_unique<Impl>(config);
  Impl* const self = impl.get();
  const std::array<std::optional<Endpoint>, kRelayDoors> wanted{
      config.listen, config.evidence_listen, config.console ? std::optional(config.console->listen) : std::nullopt,
      config.rados.value_or(RadosConfig{}).listen.value_or(Endpoint{config.listen.host, 0})};
  for (std::size_t door = 0; door < kRelayDoors; ++door) {
    if (!wanted[door]) continue;
    HF_TRY(self->acceptors[door], listen_on(self->io, *wanted[door]));
    error_code ignored;
    self->bound[door] = self->acceptors[door]->local_endpoint(ignored);
    if (door != kPeersDoor) start_lasting(self->io, [self, door] { return self->accept_one(door); });
  }
  self->stop = std::move(stop);
  self->on_stop.emplace(self->stop, [self] { self->refuse_connections(); });
  self->thread = std::jthread([self] { self->io.run(); });
  return std::unique_ptr<Relay>(new Relay(std::move(impl)));
}

std::string Relay::addresses(const std::string& host) const {
  std::string out = host;
  for (const Tcp::endpoint& at : impl_->bound) {
    out += fmt::format(" {} {}", at.address().is_unspecified() ? host : at.address().to_string(), at.port());
  }
  return out + version_suffix();
}

Result<Tcp::endpoint> peers_door_of(const storage::Leader& leader, const std::string& host) {
  if (!leader.addresses.empty() && !leader.addresses.ends_with(version_suffix())) {
    return fail(Code::unavailable, "cluster.version", leader.name,
                "the leader runs a different version of Holdfast, and only servers of the same version share work; "
                "finish the upgrade");
  }
  if (const auto door = relay_targets(leader.addresses, host)[kPeersDoor]) return *door;
  return fail(Code::unavailable, "cluster.unreached", leader.name,
              "the leader has no address for other machines; set 'rados: listen' on the leader");
}

void Relay::pass_main_door(bool passes) {
  asio::post(impl_->io, [self = impl_.get(), passes] {
    self->passes_main = passes;
    error_code ignored;
    if (!passes) self->acceptors[kMainDoor]->cancel(ignored);
  });
}

void Relay::follow(const storage::Leader& leader, const std::string& host) {
  asio::post(impl_->io, [self = impl_.get(), leader, host] {
    self->leader = leader;
    self->targets = relay_targets(leader.addresses, host);
    for (RelayLink* const link : self->links) link->reset();
    error_code ignored;
    for (auto& acceptor : self->acceptors) {
      if (acceptor && leader.is_self) acceptor->cancel(ignored);
    }
  });
}

int Relay::socket(Door door) { return impl_->acceptors[static_cast<std::size_t>(door)]->native_handle(); }

Server::Ports Relay::ports() const {
  const std::uint16_t evidence = impl_->bound[1].port();
  return {impl_->bound[0].port(), evidence != 0 ? std::optional(evidence) : std::nullopt};
}

bool Relay::is_stopping() const { return impl_->stop.stop_requested(); }

}  // namespace holdfast::server
