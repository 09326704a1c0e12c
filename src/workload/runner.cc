#include "workload/runner.h"

#include <boost/asio/signal_set.hpp>
#include <thread>

#include "workload/gateway/gateway.h"

namespace holdfast::workload {
namespace {

using namespace std::chrono_literals;

/// The server responds at least once a second. A policy is valid for this long after it was requested.
constexpr auto kLease = 3s;
constexpr auto kRetryAfter = 250ms, kReportCheckEvery = 250ms;
constexpr std::chrono::seconds kTotalsEvery{60}, kAttemptsEveryMin{1}, kAttemptsEveryMax{60};

/// An event loop whose pending tasks can be destroyed while the objects that they refer to still exist.
class EventLoop : public asio::io_context {
 public:
  EventLoop() : io_context(1) {}
  void destroy_tasks() { shutdown(); }
};

/// The sandbox with its gateway and containers. The destructor ends them in the order that opens no path.
class Sandbox {
 public:
  Sandbox(const Launch& launch, SandboxNetwork network, Control* control)
      : launch_(launch), network_(std::move(network)), gateway_(loop_, pools_, network_, control, launch.gateway) {
    struct sigaction hangup {};
    sigaction(SIGHUP, nullptr, &hangup);
    if (hangup.sa_handler != SIG_IGN) signals_.add(SIGHUP);  // It is ignored under nohup.
    signals_.async_wait([this](const boost::system::error_code&, int) {
      is_signalled_ = true;
      loop_.stop();
    });
  }
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox() {
    gateway_.shut_down();
    pod_.reset();
    pools_.finish();
    loop_.destroy_tasks();
  }

  /// Does everything that can fail because of the release or the machine, and starts nothing.
  Result<void> prepare() {
    HF_TRY(runc_, find_program("runc", "runc"));
    HF_CHECK(runtime_files_.mount_at(launch_.pod.runtime_folder));
    PodSetup setup = launch_.pod;
    setup.local_names = {setup.name};
    for (const sealed::ContainerSpec& each : launch_.spec.containers) setup.local_names.push_back(each.name);
    for (const sealed::ContainerSpec& each : launch_.spec.containers) {
      HF_TRY(const UnpackedImage image, ImageStore(launch_.images_folder).get(each.image));
      HF_TRY(bundles_.emplace_back(), write_bundle(each, image, setup));
      HF_CHECK(check_container_starts(runc_, network_, bundles_.back()));
    }
    return gateway_.listen();
  }

  /// Starts the containers, and returns when the loop is stopped.
  void run(PodEvents events) {
    pod_.emplace(runc_, network_, bundles_, std::move(events), launch_.stop_grace);
    loop_.run();
  }

  /// Closes all ports and destinations, and stops the containers. The loop serves the vault meanwhile.
  void finish() {
    gateway_.shut_down();
    bool has_stopped = false;
    const std::jthread stopper([this, &has_stopped] {
      pod_.reset();
      asio::post(loop_, [&has_stopped] { has_stopped = true; });
    });
    while (!has_stopped) {
      loop_.restart();
      loop_.run_one();
    }
    pools_.finish();
  }

  /// Also finds a signal that arrived after finish().
  bool is_signalled() {
    loop_.restart();
    loop_.run_for(1ms);
    return is_signalled_;
  }
  asio::io_context& loop() { return loop_; }
  Gateway& gateway() { return gateway_; }
  asio::thread_pool& watch_pool() { return pools_.watch; }

 private:
  const Launch& launch_;
  SandboxNetwork network_;
  PrivateTmpfs runtime_files_;
  std::string runc_;
  std::vector<Bundle> bundles_;
  EventLoop loop_;
  asio::signal_set signals_{loop_, SIGTERM, SIGINT};
  bool is_signalled_ = false;
  BlockingPools pools_;
  Gateway gateway_;
  std::optional<Pod> pod_;
};

/// Keeps a gateway in step with the server.
class Instance {
 public:
  Instance(Sandbox& sandbox, Control& control, const Launch& launch)
      : sandbox_(sandbox), gateway_(sandbox.gateway()), control_(control), launch_(launch) {}

  Result<RunEnd> run() {
    HF_CHECK(control_.start());
    if (const Result<void> opened = apply_first_policy(); opened) {
      start_task(sandbox_.loop().get_executor(), follow_policy());
      start_task(sandbox_.loop().get_executor(), send_reports());
      launch_.gateway.notify("the start is logged and the gateway is open; starting the containers");
      sandbox_.run(launch_.events);
    } else {
      end_ = tl::unexpected<Error>(opened.error());
    }
    sandbox_.finish();
    gateway_.drop_credit(true);
    const Result<void> reported =
        gateway_.unreported().empty() ? Result<void>() : control_.report(gateway_.unreported());
    if (!reported) launch_.gateway.notify("the last totals were not logged: " + reported.error().text());
    const Result<void> stopped = is_stop_logged_ ? Result<void>() : control_.stop();
    // A stop during an upgrade, by the trustee or by a signal, must not be followed by the new release's start.
    const bool is_stopped_already = !stopped && stopped.error().slug == "workload.instance.stopped";
    if (!stopped && !is_stopped_already && end_)
      launch_.gateway.notify("the stop was not logged: " + stopped.error().text());
    if (end_ && (is_stopped_already || sandbox_.is_signalled())) return RunEnd::stopped;
    return end_;
  }

 private:
  Result<void> apply_first_policy() {
    const Moment asked = steady_now();
    HF_TRY(const Policy policy, control_.policy(""));
    seen_ = policy.tag;
    return gateway_.apply(policy, asked + kLease);
  }

  Async<void> follow_policy() {
    const auto fetch = [this] { return control_.policy(seen_); };
    const auto register_again = [this] { return control_.start(); };
    while (true) {
      const Moment asked = steady_now();
      const Result<Policy> policy = co_await run_blocking(sandbox_.watch_pool(), fetch);
      if (gateway_.is_shut_down()) co_return;
      if (policy) {
        const Result<void> applied = gateway_.apply(*policy, asked + kLease);
        if (!applied && policy->tag != seen_) launch_.gateway.notify(applied.error().text());
        seen_ = policy->tag;
        continue;
      }
      seen_.clear();
      Error error = policy.error();
      if (error.code == Code::unavailable && error.slug.starts_with("http.")) {
        gateway_.close_without_contact();
      } else {
        gateway_.close_all(error.what + " [" + std::string(error.slug) + "]");
      }
      if (error.slug == "workload.instance.unknown") {  // The log was restored from a backup, without the reservations.
        gateway_.drop_credit(false);
        const Result<void> started = co_await run_blocking(sandbox_.watch_pool(), register_again);
        if (!started) error = started.error();
      }
      if (ends_instance(error)) co_return sandbox_.loop().stop();
      co_await pause_for(kRetryAfter);
    }
  }

  /// Sets `end_` if the error is final. Any other error may pass, such as a failover or a refused certificate.
  bool ends_instance(const Error& error) {
    if (error.slug == "workload.instance.stopped") {
      is_stop_logged_ = true;
      launch_.gateway.notify(error.what);
    } else if (error.slug == "workload.release") {
      end_ = RunEnd::release_changed;
    } else if (error.slug == "workload.instance.replaced" || error.slug == "caller.gateway" ||
               error.slug == "caller.workload") {
      end_ = tl::unexpected<Error>(error);
    } else {
      return false;
    }
    return true;
  }

  /// The first attempt is logged at once. While attempts continue, the interval doubles, so that a workload cannot fill
  /// the log with them.
  Async<void> send_reports() {
    std::chrono::seconds attempts_every = kAttemptsEveryMin;
    Moment attempts_due = steady_now(), totals_due = steady_now() + kTotalsEvery;
    while (true) {
      co_await pause_for(kReportCheckEvery);
      if (gateway_.is_shut_down()) co_return;
      const Moment now = steady_now();
      Report report;
      if (now >= attempts_due && !gateway_.unreported().blocked.empty()) {
        report.blocked.swap(gateway_.unreported().blocked);
        attempts_every =
            now - attempts_due > attempts_every ? kAttemptsEveryMin : std::min(2 * attempts_every, kAttemptsEveryMax);
        attempts_due = now + attempts_every;
      }
      if (now >= totals_due) {
        report.traffic.swap(gateway_.unreported().traffic);
        totals_due = now + kTotalsEvery;
      }
      if (report.empty()) continue;
      const auto send = [this, &report] { return control_.report(report); };
      const Result<void> sent = co_await run_blocking(sandbox_.watch_pool(), send);
      if (!sent && sent.error().code == Code::refused) {
        launch_.gateway.notify("some totals were not logged: " + sent.error().text());
      } else if (!sent) {
        keep_for_later(report);
      }
    }
  }

  void keep_for_later(const Report& report) {
    for (const auto& [attempt, count] : report.blocked) gateway_.count_blocked(attempt, count);
    for (const auto& [name, totals] : report.traffic) {
      Totals& kept = gateway_.unreported().traffic[name];
      kept.connections += totals.connections;
      kept.sent += totals.sent;
      kept.received += totals.received;
    }
  }

  Sandbox& sandbox_;
  Gateway& gateway_;
  Control& control_;
  const Launch& launch_;
  std::string seen_;
  Result<RunEnd> end_ = RunEnd::stopped;
  bool is_stop_logged_ = false;
};

}  // namespace

Result<RunEnd> run_instance(const Launch& launch, Control& control) {
  HF_TRY(SandboxNetwork network, SandboxNetwork::create());
  Sandbox sandbox(launch, std::move(network), &control);
  HF_CHECK(sandbox.prepare());
  return Instance(sandbox, control, launch).run();
}

Result<Report> run_trial(const Launch& launch, const std::vector<EndpointRule>& ports,
                         std::optional<std::chrono::seconds> duration) {
  HF_TRY(SandboxNetwork network, SandboxNetwork::create());
  Sandbox sandbox(launch, std::move(network), nullptr);
  HF_CHECK(sandbox.prepare());
  Policy policy;
  for (const EndpointRule& port : ports) policy.endpoints.push_back({port});
  HF_CHECK(sandbox.gateway().apply(policy, Moment::max()));
  asio::steady_timer end(sandbox.loop(), duration ? steady_now() + *duration : Moment::max());
  end.async_wait([&sandbox](const boost::system::error_code&) { sandbox.loop().stop(); });
  std::size_t running = launch.spec.containers.size();
  PodEvents events = launch.events;
  events.on_exit = [&](const std::string& container, int exit_code) {
    if (launch.events.on_exit(container, exit_code)) return true;
    // The pod calls this under its lock.
    if (--running == 0) asio::post(sandbox.loop(), [&end] { end.cancel(); });
    return false;
  };
  sandbox.run(std::move(events));
  sandbox.finish();
  sandbox.loop().restart();
  sandbox.loop().run_for(50ms);  // Attempts of the last moment may still wait in a socket.
  return std::move(sandbox.gateway().unreported());
}

}  // namespace holdfast::workload
