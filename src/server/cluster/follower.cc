#include "server/cluster/follower.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <thread>

#include "server/cluster/uplink.h"
#include "trustee/trustee.h"

namespace holdfast::server {

using trustee::Async;
using trustee::Task;

namespace {

/// Callers wait for so long for this server to follow a leader, before they are passed on to it unopened.
constexpr std::chrono::seconds kLinkWithin{5};
/// The leader's event loops may wait for Ceph for 15 s.
constexpr std::chrono::seconds kLinkSilenceMax{20};

}  // namespace

class Follower::Impl {
 public:
  Impl(const Config& config, const storage::SharedStore& store, Relay& relay, Signals& signals, const AccessLog& log,
       Open open, PeerTls tls)
      : config_(config),
        store_(store),
        relay_(relay),
        signals_(signals),
        log_(log),
        open_(std::move(open)),
        address_{{}, std::move(tls)},
        uplink_(io_, store.own_id()) {
    relay_.pass_main_door(false);
    thread_ = std::jthread([this] {
      boost::asio::co_spawn(io_, run(), end_on_fault);
      boost::asio::co_spawn(io_, watch(), end_on_fault);
      io_.run();
    });
  }
  ~Impl() {
    boost::asio::post(io_, [this] {
      is_ending_ = true;
      news_.ring();
    });
    thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  void follow(const storage::Leader& leader) {
    boost::asio::post(io_, [this, leader] {
      leader_ = leader;
      served_at_ = Steady::now();
      retry_at_ = {};
      problem_.clear();
      pass_callers(false);
      if (server_) server_->abort();
      uplink_.close();
      news_.ring();
    });
  }

  std::atomic<bool> has_followed = false;

 private:
  using Steady = std::chrono::steady_clock;

  /// A server that lived on without these coroutines would leave its callers waiting for ever.
  static void end_on_fault(const std::exception_ptr& fault) {
    if (fault) std::terminate();
  }

  Async<void> run() {
    while (!is_ending_) {
      if (!leader_.term.empty() && !leader_.is_self && store_.has_keys() && !relay_.is_stopping() &&
          Steady::now() >= retry_at_) {
        const auto followed = co_await serve_while_linked();
        if (!followed) problem_ = followed.error().text();
        if (!followed || passes_) retry_at_ = Steady::now() + (passes_ ? kLinkWithin : 5 * kPeerBeat);
        if (!followed) trustee_.reset();
      }
      // Keys stay in memory only while this server hears of erasures.
      if (passes_ && std::exchange(has_served_, false)) trustee_.reset();
      co_await news_.wait();
    }
    trustee_.reset();
    has_ended_ = true;
    tick_.ring();
  }

  Task<void> serve_while_linked() {
    const auto door = peers_door_of(leader_, store_.own_host());
    if (!door) served_at_ = {};  // waiting would not help
    HF_CO_TRY(address_.endpoint, door);
    // The state outlasts a takeover, since every leader has all that was durable.
    if (!trustee_) {
      HF_CO_TRY(trustee_, open_(uplink_));
    }
    problem_ = fmt::format(
        "the leader does not respond at {}, port {} (its 'rados: listen'); check whether a firewall blocks the "
        "connection",
        address_.endpoint.address().to_string(), address_.endpoint.port());
    const std::function<void(bool)> on_current = [this](bool is_current) {
      if (is_current) return begin_serving();
      if (server_) server_->stop();
    };
    auto followed = co_await uplink_.run(address_, *trustee_, on_current);
    while (is_serving_) co_await news_.wait();
    serving_ = {};
    server_.reset();
    co_return followed;
  }

  void begin_serving() {
    has_followed = true;
    auto made = Server::create(config_, *trustee_, {.signals = &signals_, .relay = &relay_, .leader = &address_});
    if (!made) {
      problem_ = made.error().text();
      return uplink_.close();
    }
    if (passes_) log_.event(LogLevel::warn, "cluster.linked", "this server is handling requests itself again");
    pass_callers(false);
    server_ = *std::move(made);
    is_serving_ = has_served_ = true;
    serving_ = std::jthread([this] {
      static_cast<void>(server_->run());
      boost::asio::post(io_, [this] {
        is_serving_ = false;
        uplink_.close();
        news_.ring();
      });
    });
  }

  Async<void> watch() {
    while (!has_ended_) {
      if (is_serving_) served_at_ = Steady::now();
      if (is_ending_ && server_) server_->stop();
      if ((is_ending_ && !is_serving_) || uplink_.silence() > kLinkSilenceMax) uplink_.close();
      if (!passes_ && Steady::now() - served_at_ > kLinkWithin + config_.rados->takeover) {
        pass_callers(true);
        uplink_.close();
        log_.event(LogLevel::warn, "cluster.unlinked",
                   "this server forwards all requests to the leader" + (problem_.empty() ? "" : ": " + problem_));
      }
      co_await tick_.wait();
    }
  }

  void pass_callers(bool passes) { relay_.pass_main_door(passes_ = passes); }

  const Config& config_;
  const storage::SharedStore& store_;
  Relay& relay_;
  Signals& signals_;
  const AccessLog& log_;
  const Open open_;
  LeaderAddress address_;
  boost::asio::io_context io_{1};
  Bell news_{io_}, tick_{io_};
  Uplink uplink_;
  storage::Leader leader_;
  std::unique_ptr<trustee::Trustee> trustee_;
  std::unique_ptr<Server> server_;
  std::string problem_;  ///< why it does not serve, if it does not
  Steady::time_point served_at_ = Steady::now(), retry_at_;
  bool passes_ = false, is_serving_ = false, has_served_ = false, is_ending_ = false, has_ended_ = false;
  std::jthread serving_, thread_;
};

Follower::Follower(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Follower::~Follower() = default;

Result<std::unique_ptr<Follower>> Follower::create(const Config& config, const storage::SharedStore& store,
                                                   Relay& relay, Signals& signals, const AccessLog& log, Open open) {
  HF_TRY(PeerTls tls, make_peer_tls(store.cluster_key()));
  return std::unique_ptr<Follower>(
      new Follower(std::make_unique<Impl>(config, store, relay, signals, log, std::move(open), std::move(tls))));
}

bool Follower::has_followed() const { return impl_->has_followed; }

void Follower::follow(const storage::Leader& leader) { impl_->follow(leader); }

}  // namespace holdfast::server
