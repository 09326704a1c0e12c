#include "server/core.h"

#include "server/files/upload_shelf.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/lasting.h"
#include "server/session.h"
#include "trustee/trustee.h"

namespace holdfast::server {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::chrono::milliseconds kTick{250};
constexpr std::chrono::seconds kStopWithin{10};

std::vector<Operation> all_operations() {
  std::vector<Operation> all;
  for (const auto group :
       {evidence_routes, console_routes,   sign_in_routes,  flow_routes,   collection_routes, following_routes,
        subject_routes,  governing_routes, proposal_routes, module_routes, module_log_routes, workload_routes,
        job_routes,      order_routes,     ticket_routes,   notice_routes, download_routes,   upload_routes,
        archive_routes,  health_routes,    enrolment_routes, custody_routes, release_routes}) {
    for (const Operation& operation : group()) all.push_back(operation);
  }
  return all;
}

Route route_of(const Operation& operation) {
  Route route = operation.route;
  // What is disclosed goes on record and may spend a limit, and what signs somebody in does so: not for a HEAD, which
  // shows none of it.
  const bool is_open = operation.audience == Audience::anyone || operation.audience == Audience::anyone_plain ||
                       operation.audience == Audience::link;
  route.head = route.method == "GET" && is_open && !operation.lasts;
  return route;
}

std::vector<Route> routes_of(const std::vector<Operation>& operations) {
  std::vector<Route> routes;
  for (const Operation& operation : operations) routes.push_back(route_of(operation));
  return routes;
}

/// For each route, whether an order stops its response under way.
std::vector<bool> giving(const std::vector<Operation>& operations) {
  std::vector<bool> out;
  for (const Operation& operation : operations) out.push_back(operation.discloses.suspendable().has_value());
  return out;
}

bool is_served(Audience audience, Door door) {
  switch (audience) {
    case Audience::anyone_plain:
      return true;
    case Audience::anyone:
    case Audience::certificate:
    case Audience::link:
      return door != Door::evidence;
    case Audience::console:
      return door == Door::console;
  }
  return false;
}

}  // namespace

Entrance::Entrance(const std::vector<Operation>& operations, Door door) {
  std::vector<Route> routes;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (!is_served(operations[i].audience, door)) continue;
    indices_.push_back(i);
    routes.push_back(route_of(operations[i]));
  }
  router_.emplace(routes);
}

Match Entrance::match(std::string_view method, std::string_view path) const {
  Match match = router_->match(method, path);
  if (match.outcome == Match::Outcome::found) match.route = indices_[match.route];
  return match;
}

Shared::Shared(const Config& configuration, trustee::Trustee& trustee)
    : config(configuration),
      operations(all_operations()),
      gives(giving(operations)),
      entrances{Entrance(operations, Door::main), Entrance(operations, Door::evidence),
                Entrance(operations, Door::console)},
      metrics(routes_of(operations)),
      log(config.log_level),
      service{config, trustee, metrics, log, nullptr, stopping} {
  service.uploads = std::make_shared<UploadShelf>(config.folder + "/uploads", config.bounds.upload_bytes);
  if (config.console) service.console = &console.emplace(*config.console);
  certificates = [&trustee](const Peer& peer) {
    return trustee.may_connect(peer.caller.value_or(Caller{}), peer.serial, peer.issued).has_value();
  };
}

Core::Core(Shared& shared) : shared_(shared), sessions_(std::make_unique<Sessions>()) { refresh(); }

Core::~Core() = default;

void Core::refresh() {
  now_ = Clock::now();
  const std::time_t second = std::time(nullptr);
  if (second == date_of_) return;
  date_of_ = second;
  std::tm at{};
  gmtime_r(&second, &at);
  char text[64];
  date_.assign(text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &at));
}

void Core::run() noexcept {
  start_lasting(io_, [this] { return tick(); });
  io_.run();
}

trustee::Async<bool> Core::tick() {
  // A connection that was accepted before the stop may still be on its way here.
  if (shared_.stopping && !shared_.accepting && shared_.metrics.connections == 0) co_return false;
  asio::steady_timer timer(io_, kTick);
  co_await timer.async_wait(trustee::kNoThrow);
  refresh();
  const std::uint64_t orders = shared_.service.trustee.orders_taken();
  const bool ordered = std::exchange(orders_seen_, orders) != orders;
  for (auto it = sessions_->begin(); it != sessions_->end();) {
    Session& session = *it++;
    if (ordered) session.heed_orders();
    session.check_transfers();
    session.expire_if_due(now_);
    session.release_if_waiting(now_);
    // Once more, as one that began to wait just then was not waiting yet.
    if (stop_by_ != Clock::time_point::max()) session.end_if_waiting();
    if (now_ > stop_by_) session.close_now();
  }
  co_return true;
}

void Core::start(Socket socket, Door door) {
  shared_.metrics.connections.fetch_add(1);
  shared_.metrics.accepted.fetch_add(1, std::memory_order_relaxed);
  const auto ended = [this](std::exception_ptr fault) {
    shared_.metrics.connections.fetch_sub(1);
    if (fault)
      shared_.log.event(LogLevel::error, "connection.fault", "a connection was closed because of an internal error");
  };
  try {
    asio::co_spawn(io_, serve(std::move(socket), door), ended);
  } catch (const std::exception&) {  // it did not come to be; the one at the door is told
    shared_.metrics.connections.fetch_sub(1);
    throw;
  }
}

trustee::Async<void> Core::serve(Socket socket, Door door) {
  if (shared_.metrics.connections > shared_.config.bounds.connections && !evict()) co_return;
  Session session(*this, std::move(socket), shared_.tls[static_cast<std::size_t>(door)].load(), door);
  sessions_->push_back(session);
  if (shared_.stopping) session.end_if_waiting();
  co_await session.run();
}

bool Core::evict() {
  Session* first = nullptr;
  for (Session& session : *sessions_) {
    const auto standing = session.standing();
    if (standing == Session::Standing::busy) continue;
    if (!first || std::pair(standing, session.since()) < std::pair(first->standing(), first->since())) first = &session;
  }
  if (!first) return false;
  first->close_now();
  shared_.metrics.evicted.fetch_add(1, std::memory_order_relaxed);
  return true;
}

void Core::stop() {
  asio::post(io_, [this] {
    stop_by_ = Clock::now() + kStopWithin;
    for (auto it = sessions_->begin(); it != sessions_->end();) (it++)->end_if_waiting();
  });
}

void Core::close_all() {
  asio::post(io_, [this] {
    for (auto it = sessions_->begin(); it != sessions_->end();) (it++)->close_now();
  });
}

}  // namespace holdfast::server
