#include "server/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <filesystem>
#include <functional>
#include <stop_token>
#include <thread>

#include "agreement/errors.h"
#include "base/service_status.h"
#include "server/cluster/relay.h"
#include "server/console/code_mailer.h"
#include "server/console/openid_desk.h"
#include "server/core.h"
#include "server/http/listen.h"
#include "server/http/tls.h"
#include "server/lasting.h"
#include "server/own_certificates.h"
#include "server/signals.h"
#include "trustee/trustee.h"

namespace holdfast::server {

namespace asio = boost::asio;
using boost::system::error_code;
using trustee::Async;
using trustee::kNoThrow;

namespace {

constexpr std::chrono::milliseconds kAcceptPause{100}, kReadyEvery{250};
constexpr std::chrono::hours kRemindAfter{24};

/// Takes the socket that listens for this door already, if there is one.
Result<Tcp::acceptor> open_door(asio::io_context& io, Door door, const Endpoint& endpoint, Relay* relay) {
  return relay ? listen_with(io, relay->socket(door)) : listen_on(io, endpoint);
}

}  // namespace

struct Server::Impl {
  Impl(Config configuration, trustee::Trustee& trustee, ServerOptions given)
      : config(std::move(configuration)), options(std::move(given)), shared(config, trustee) {}
  ~Impl() {
    if (options.signals) options.signals->on_reload({});
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Async<bool> accept_one(Tcp::acceptor& acceptor, Door door);
  void subscribe(Signals& signals);
  Async<bool> tell_readiness();
  void tell_lost_keys();
  Core& next_core() { return *cores[turn++ % cores.size()]; }
  Async<bool> remind(asio::steady_timer& timer);
  Async<bool> keep_certificates();
  Result<void> reload() { return certificates.reload(); }
  void stop();

  const Config config;
  const ServerOptions options;
  Shared shared;
  OwnCertificates certificates{shared};
  std::vector<std::unique_ptr<Core>> cores;
  // All on the first core's thread: connections are handed out in turn, so a few long ones spread evenly too.
  std::optional<Tcp::acceptor> main, evidence, console, peers;
  std::optional<asio::steady_timer> reminder;
  std::size_t turn = 0;
  WaitStatus waiting;
  const std::chrono::steady_clock::time_point created_at = std::chrono::steady_clock::now();
  std::string not_ready, lost_keys;  ///< what the log said last, the first by its cause
  std::atomic<bool> is_reload_queued = false;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
};

/// One connection; false when there will be no more.
Async<bool> Server::Impl::accept_one(Tcp::acceptor& acceptor, Door door) {
  if (!acceptor.is_open()) co_return false;
  std::string wrong;
  try {
    if (shared.leader) {  // a caller that comes back after a leader's end is left to whoever serves next
      co_await acceptor.async_wait(Tcp::acceptor::wait_read, kNoThrow);
      if (shared.stopping) co_return false;
    }
    Core& core = next_core();
    auto [error, socket] = co_await acceptor.async_accept(core.io(), kNoThrow);
    if (!error) {
      core.start(std::move(socket), door);
      co_return true;
    }
    wrong = error.message();
  } catch (const std::exception&) {
    wrong = "out of memory";
  }
  if (!acceptor.is_open()) co_return false;
  // Out of files or memory, most likely: existing connections go on, and end.
  shared.log.event(LogLevel::warn, "accept.failed", wrong);
  asio::steady_timer pause(cores.front()->io(), kAcceptPause);
  co_await pause.async_wait(kNoThrow);
  co_return true;
}

/// A SIGHUP before this is not lost, provided that the certificates are read afterwards.
void Server::Impl::subscribe(Signals& signals) {
  asio::io_context& first = cores.front()->io();
  signals.on_reload([this, &first] {
    // Reloads must not pile up in front of requests, or keep the event loop alive after a stop.
    if (shared.stopping || is_reload_queued.exchange(true)) return;
    asio::post(first, [this] {
      is_reload_queued = false;
      const auto reloaded = reload();
      shared.log.event(reloaded ? LogLevel::info : LogLevel::error, "tls.reload",
                       reloaded ? "certificates were reloaded" : reloaded.error().text());
    });
  });
  on_stop.emplace(signals.stop_token(), [this, &first] {
    asio::post(first, [this] {
      stop();
      shared.log.event(LogLevel::info, "server.stopping", "stopping; finishing the requests in progress");
    });
  });
}

/// Says in the log why the server ceases to be ready, whether or not anybody asks it for something; and when it is
/// again.
Async<bool> Server::Impl::tell_readiness() {
  asio::steady_timer pause(cores.front()->io(), kReadyEvery);
  co_await pause.async_wait(kNoThrow);
  if (shared.stopping) co_return false;
  tell_lost_keys();
  if (shared.leader) co_return true;
  const auto ready = shared.service.trustee.ready();
  // A script adopts the first agreement right after the start, which is no wait worth showing.
  if (std::chrono::steady_clock::now() - created_at > std::chrono::seconds(2))
    waiting.set(ready ? "" : describe_wait(ready.error(), config.rados ? "Ceph or an administrator" : "an administrator"));
  const bool is_new = !ready && agreement::is_without_agreement(ready.error());  // which it was told at its start
  std::string why = ready || is_new ? std::string() : ready.error().text();
  // By its code and place: the sentence may count the time, and would be new each time.
  std::string cause = why.empty() ? why : ready.error().where + ' ' + std::string(ready.error().slug);
  if (cause == not_ready) co_return true;
  if (why.empty()) {
    shared.log.event(LogLevel::warn, "server.ready", "the problem is resolved, and the server is ready again");
  } else {
    shared.log.event(LogLevel::error, "server.not-ready", why);
  }
  not_ready = std::move(cause);
  co_return true;
}

/// A key file that is gone is no hindrance until the next start, which would be too late. It is not written anew
/// unasked: it may lie on a disk that is there only while a server starts.
void Server::Impl::tell_lost_keys() {
  const auto is_gone = [](const std::string& path) {
    error_code unknown;
    return !path.empty() && !std::filesystem::exists(path, unknown) && !unknown;
  };
  std::string gone;
  if (is_gone(config.root_keys)) {
    gone = config.root_keys +
           " is missing, and without it the server cannot read any data after a restart. This server still has the "
           "root keys: before you stop it, restore the file from your copy, or write new keys with 'holdfast key "
           "rotate-root --as TRUSTEE'";
  } else if (is_gone(config.log_key)) {
    gone = config.log_key +
           " is missing, and without it the server cannot continue the log after a restart. This server still has the "
           "key: restore the file from your copy before you stop it";
  }
  if (gone == lost_keys) return;
  if (!gone.empty()) shared.log.event(LogLevel::error, "key.file.gone", gone);
  lost_keys = std::move(gone);
}

/// Says once a day what is about to end: nobody may look at anything else for a year.
Async<bool> Server::Impl::remind(asio::steady_timer& timer) {
  const Metrics& metrics = shared.metrics;
  for (const std::string& what :
       ending_soon(metrics.certificate_end, metrics.authority_end, std::time(nullptr), metrics.renews_certificate)) {
    shared.log.event(LogLevel::warn, "tls.ends", what);
  }
  if (shared.stopping) co_return false;
  timer.expires_after(kRemindAfter);
  const auto [error] = co_await timer.async_wait(kNoThrow);
  co_return !error;
}

Async<bool> Server::Impl::keep_certificates() {
  asio::steady_timer pause(cores.front()->io(), pki::kFilesCheckedEvery);
  co_await pause.async_wait(kNoThrow);
  if (shared.stopping) co_return false;
  certificates.step();
  co_return true;
}

void Server::Impl::stop() {
  if (shared.stopping.exchange(true)) return;
  shared.service.trustee.end_following();
  asio::post(cores.front()->io(), [this] {
    error_code ignored;
    main->close(ignored);
    if (evidence) evidence->close(ignored);
    if (console) console->close(ignored);
    if (peers) peers->close(ignored);
    reminder->cancel();
    // An accepted connection may still be in this loop's queue, and its core must not end before it is counted.
    asio::post(cores.front()->io(), [this] { shared.accepting = false; });
    for (const auto& core : cores) core->stop();
  });
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::create(Config config, trustee::Trustee& trustee, ServerOptions options) {
  raise_file_limit(config.bounds.connections);
  auto impl = std::make_unique<Impl>(std::move(config), trustee, std::move(options));
  const unsigned threads =
      impl->config.threads ? impl->config.threads : std::max(1u, std::thread::hardware_concurrency());
  for (unsigned i = 0; i < threads; ++i) impl->cores.push_back(std::make_unique<Core>(impl->shared));
  if (impl->options.signals) impl->subscribe(*impl->options.signals);
  HF_CHECK(impl->reload());
  asio::io_context& first = impl->cores.front()->io();
  HF_TRY(impl->main, open_door(first, Door::main, impl->config.listen, impl->options.relay));
  impl->shared.leader = impl->options.leader;
  if (!impl->options.cluster_key.empty()) {
    HF_TRY(auto tls, make_peer_tls(impl->options.cluster_key));
    impl->shared.tls[static_cast<std::size_t>(Door::peers)].store(std::move(tls));
    HF_TRY(impl->peers, listen_with(first, impl->options.relay->socket(Door::peers)));
  }
  if (impl->config.evidence_listen && !impl->options.leader) {
    HF_TRY(impl->evidence, open_door(first, Door::evidence, *impl->config.evidence_listen, impl->options.relay));
  }
  if (impl->config.console && !impl->options.leader) {
    HF_TRY(impl->console, open_door(first, Door::console, impl->config.console->listen, impl->options.relay));
    error_code ignored;
    ConsoleAccess& access = *impl->shared.console;
    access.listens_at(impl->console->local_endpoint(ignored).port());
    if (access.config.sign_in) {
      HF_TRY(access.openid, OpenIdDesk::create(*access.config.sign_in, access.url, impl->shared.log));
    }
    if (access.config.mail) {
      HF_CHECK(check_mail_config(*access.config.mail));
      access.mailer = std::make_shared<CodeMailer>(*access.config.mail, access.url, trustee, impl->shared.log);
    }
  }
  impl->reminder.emplace(first);
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Result<void> Server::run() {
  Impl& impl = *impl_;
  asio::io_context& first = impl.cores.front()->io();
  start_lasting(first, [&impl] { return impl.accept_one(*impl.main, Door::main); });
  if (impl.evidence) start_lasting(first, [&impl] { return impl.accept_one(*impl.evidence, Door::evidence); });
  if (impl.console) start_lasting(first, [&impl] { return impl.accept_one(*impl.console, Door::console); });
  if (impl.peers) start_lasting(first, [&impl] { return impl.accept_one(*impl.peers, Door::peers); });
  start_lasting(first, [&impl] { return impl.tell_readiness(); });
  start_lasting(first, [&impl] { return impl.keep_certificates(); });
  start_lasting(first, [&impl] { return impl.remind(*impl.reminder); });
  std::vector<std::jthread> threads;
  for (std::size_t i = 1; i < impl.cores.size(); ++i) threads.emplace_back([&core = *impl.cores[i]] { core.run(); });
  impl.cores.front()->run();
  return {};
}

void Server::stop() { impl_->stop(); }
void Server::abort() {
  impl_->stop();
  for (const auto& core : impl_->cores) core->close_all();
}
Result<void> Server::reload() { return impl_->reload(); }

std::string Server::console_url() const { return impl_->shared.console ? impl_->shared.console->url : ""; }

Server::Ports Server::ports() const {
  error_code ignored;
  Ports ports;
  ports.main = impl_->main->local_endpoint(ignored).port();
  if (impl_->evidence) ports.evidence = impl_->evidence->local_endpoint(ignored).port();
  return ports;
}

}  // namespace holdfast::server
