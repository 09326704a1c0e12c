#include "workload/runner.h"

#include <atomic>

#include "base/disk_space.h"
#include "base/service_status.h"
#include "workload/exec/channel.h"
#include "workload/exec/exec_server.h"
#include "workload/instance_metrics.h"
#include "workload/port_probe.h"
#include "workload/sandbox.h"
#include "workload/snapshots/agent.h"
#include "workload/snapshots/disk_move.h"
#include "workload/snapshots/local_disk.h"

namespace holdfast::workload {
namespace {

using namespace std::chrono_literals;

/// The server responds at least once a second. A policy is valid for this long after it was requested.
constexpr auto kLease = 3s;
constexpr auto kRetryAfter = 250ms, kReportCheckEvery = 250ms, kDiskCheckEvery = 1000ms, kSiteCheckEvery = 5000ms;
constexpr std::chrono::seconds kTotalsEvery{60}, kAttemptsEveryMin{1}, kAttemptsEveryMax{60}, kMetricsEvery{5};

/// During an upgrade the policy is requested this often, so that the new release starts as soon as it is ready.
constexpr auto kUpgradeCheckEvery = 100ms;
/// Clients wait for a replaced container to listen until this long after its start.
constexpr auto kHoldClientsFor = 30s;
/// The server closes the ports of a replaced release after ten minutes.
constexpr auto kUpgradeWithin = 9min;
/// A container that a release keeps may have failed because of one that the release corrects.
constexpr auto kKeptRecoverWithin = 90s;
/// A release that cannot start is tried again. Only a missing file is likely to be corrected soon.
constexpr auto kMissingFileCheckEvery = 1s, kUnstartableCheckEvery = 5s;

/// The server also responds with such errors during a failover.
bool is_loss_of_contact(const Error& error) {
  return error.code == Code::unavailable && !error.slug.starts_with("workload.") && !error.slug.starts_with("file.");
}

/// Keeps a gateway and its containers in step with the server.
class Instance {
 public:
  Instance(Sandbox& sandbox, Control& control, const Launch& launch, const NextRelease& next_release)
      : sandbox_(sandbox),
        gateway_(sandbox.gateway()),
        control_(control),
        launch_(launch),
        next_release_(next_release) {}

  Result<void> run() {
    HF_TRY(Descriptor listener, listen_for_exec(launch_.output_folder));
    HF_CHECK(control_.start());
    if (launch_.snapshots && !launch_.cluster) HF_CHECK(claim_volumes(*launch_.snapshots, launch_.pod.volumes_folder));
    commands_ = std::make_unique<ExecServer>(launch_, sandbox_.runtime(), control_, std::move(listener));
    start_snapshot_agent();
    end_ = apply_first_policy();
    if (end_) {
      start_task(sandbox_.loop().get_executor(), follow_policy());
      start_task(sandbox_.loop().get_executor(), send_reports());
      start_task(sandbox_.loop().get_executor(), write_metrics());
      start_task(sandbox_.loop().get_executor(), watch_disk());
      start_task(sandbox_.loop().get_executor(), watch_sites());
      if (launch_.gateway.dev.on_status) start_task(sandbox_.loop().get_executor(), report_dev_status());
      launch_.gateway.notify("the start is logged and the gateway is open; starting the containers");
      start_containers();
      sandbox_.loop().run();
    }
    gateway_.shut_down();
    commands_.reset();
    snapshots_.reset();
    sandbox_.finish();
    static_cast<void>(write_stopped_metrics(launch_));  // Metrics that stay old raise the same alert.
    gateway_.drop_credit(true);
    if (!has_handed_over_) log_stop(gateway_.unreported());
    return end_;
  }

 private:
  enum class Upgrade : std::uint8_t {
    none,
    preparing,  ///< Another thread unpacks the release, and then stops the containers that it replaces.
    ready,      ///< Only containers of the new release remain, and its start is not logged yet.
  };

  protocol::InstanceState state() const {
    protocol::InstanceState out{.rollout = std::string(sandbox_.runtime().deployer_status())};
    for (const ContainerState& each : sandbox_.runtime().containers())
      out.containers.push_back({each.name, std::string(each.state), each.restarts});
    out.serving = launch_.cluster && snapshots_ ? snapshots_->applied_release().value_or(started_) : started_;
    return out;
  }

  /// The first result stands. A restore or a handover runs only some containers, so it decides nothing.
  std::string_view observe_outcome() {
    if (launch_.cluster || upgrade_ != Upgrade::none || has_containers_to_start_ || was_closed_) {
      outcome_ = Readiness::pending;
    } else if (outcome_ == Readiness::pending) {
      outcome_ = readiness_of(sandbox_.runtime().containers());
      if (outcome_ == Readiness::failed && steady_now() < may_fail_at_) outcome_ = Readiness::pending;
    }
    return outcome_ == Readiness::pending ? "" : outcome_ == Readiness::ready ? "ready" : "failed";
  }

  void serve_reads(const Policy& policy) {
    for (const OutputRequest& read : policy.reads) {
      // If the delivery fails, the reader gets a timeout.
      asio::post(sandbox_.pools().output, [this, read] {
        static_cast<void>(
            control_.deliver(read.id, read.review ? launch_.review(*read.review) : sandbox_.runtime().read(read)));
      });
    }
  }

  void start_snapshot_agent() {
    if (!launch_.snapshots) return;
    const auto end_instance = [this](const Result<void>& end) {
      asio::post(sandbox_.loop(), [this, end] {
        end_ = end;
        has_handed_over_ = end.has_value();
        sandbox_.loop().stop();
      });
    };
    snapshots_ = std::make_unique<SnapshotAgent>(launch_, sandbox_.runtime(), end_instance);
  }

  void start_containers() {
    sandbox_.runtime().start_staged();
    if (snapshots_) snapshots_->set_release(staged_);
  }

  /// Closes everything if this machine has a reason of its own. A handover's snapshot begins only after that.
  Result<void> apply(Policy policy, Moment asked) {
    std::string_view reason = snapshots_ ? snapshots_->closed_reason() : sandbox_.runtime().awaited_deployer();
    if (is_handover(policy.snapshot)) reason = kClosedForHandover;
    commands_->set_handing_over(reason == kClosedForHandover);
    for (Policy::Entry& each : policy.endpoints) {
      if (!reason.empty() && (reason != kPortsClosedForHealth || each.rule.host.empty())) each.closed = reason;
    }
    closure_ = reason.empty()                    ? "policy"
               : reason == kPortsClosedForHealth ? "unhealthy"
               : reason == kClosedForHandover    ? "handover"
               : reason == kClosedForLoad        ? "load"
               : reason == kClosedForWithdrawal  ? "withdrawn"
                                                 : "restore";
    if (std::exchange(was_closed_, !reason.empty()) && reason.empty() && upgrade_ == Upgrade::none)
      gateway_.hold_clients_until(steady_now() + kHoldClientsFor);
    Result<void> applied = gateway_.apply(policy, asked + kLease);
    if (snapshots_ && gateway_.has_served()) snapshots_->set_served();
    if (snapshots_) snapshots_->set_policy(policy, asked);
    port_wait_.set(applied ? gateway_.describe_closed_port() : describe_wait(applied.error(), "a port's address"));
    if (server_wait_.clear() && snapshots_) snapshots_->retry_now();
    return applied;
  }

  Result<void> apply_first_policy() {
    const Moment asked = steady_now();
    HF_TRY(const Policy policy, control_.policy(state()));
    serve_reads(policy);
    return apply(policy, asked);
  }

  /// Logs the last totals and the stop. Returns false if the trustee had stopped the instance. It blocks.
  bool log_stop(const Report& last) {
    const Result<void> reported = last.empty() ? Result<void>() : control_.report(last);
    if (!reported) launch_.gateway.notify("the last totals were not logged: " + reported.error().text());
    if (is_stop_logged_.exchange(true)) return true;
    const Result<void> stopped = control_.stop();
    if (stopped) return true;
    if (stopped.error().slug == "workload.instance.stopped") return false;
    launch_.gateway.notify("the stop was not logged: " + stopped.error().text());
    return true;
  }

  Result<void> log_start(bool is_early = false) {
    HF_CHECK(is_early ? control_.start_early() : control_.start());
    is_stop_logged_ = false;
    return {};
  }

  Async<void> follow_policy() {
    while (!gateway_.is_shut_down()) {
      // There is no instance whose policy could be asked for.
      if (upgrade_ == Upgrade::preparing && is_stop_logged_ && !is_early_start_due_) {
        has_grace_ = false;
        co_await pause_for(kUpgradeCheckEvery);
        continue;
      }
      // The log accepts connections only under the release in force, and the replaced one must not lose its mail.
      const bool is_early = upgrade_ == Upgrade::preparing && has_grace_ && !launch_.cluster &&
                            (is_early_start_due_ || control_.is_start_awaited());
      Async<Result<void>> step = upgrade_ == Upgrade::ready || is_early ? start_new_release(is_early) : renew_policy();
      const Result<void> done = co_await std::move(step);
      if (gateway_.is_shut_down()) co_return;
      is_early_start_due_ = is_early && !done && is_loss_of_contact(done.error());
      if (!done) {
        seen_.clear();
        if (ends_instance(done.error())) co_return sandbox_.loop().stop();
        if (done.error().slug == "workload.release") begin_upgrade();
        co_await pause_for(kRetryAfter);
      } else if (upgrade_ == Upgrade::preparing) {
        co_await pause_for(kUpgradeCheckEvery);
      }
    }
  }

  Async<Result<void>> renew_policy() {
    const std::string seen = upgrade_ == Upgrade::none ? seen_ : "";
    const auto fetch = [this, &seen, outcome = observe_outcome(), unstartable = unstartable_,
                        certificates = gateway_.certificate_validities(), staff_ports = gateway_.staff_port_numbers(),
                        failing_ports = gateway_.failing_ports(), closed_ports = gateway_.closed_ports(closure_)] {
      protocol::InstanceState reported = state();
      reported.seen = seen;
      reported.outcome = outcome;
      reported.unstartable = unstartable;
      reported.certificates = certificates;
      reported.staff_ports = staff_ports;
      reported.failing_ports = failing_ports;
      reported.closed_ports = closed_ports;
      return control_.policy(std::move(reported));
    };
    const auto register_again = [this] { return log_start(); };
    const Moment asked = steady_now();
    Result<Policy> policy = co_await run_blocking(sandbox_.pools().watch, fetch);
    if (gateway_.is_shut_down()) co_return Result<void>();
    if (policy || !is_loss_of_contact(policy.error())) has_grace_ = policy.has_value();
    if (policy) {
      const Result<void> applied = apply(*policy, asked);
      if (!applied && policy->tag != seen_) launch_.gateway.notify(applied.error().text());
      seen_ = policy->tag;
      last_reason_.clear();
      serve_reads(*policy);
      if (policy->is_superseded) {
        begin_upgrade();
      } else if (upgrade_ == Upgrade::none && std::exchange(has_containers_to_start_, false)) {
        const bool has_kept = !sandbox_.runtime().containers().empty();
        may_fail_at_ = has_kept ? steady_now() + kKeptRecoverWithin : Moment();
        start_containers();
        gateway_.forget_site_health();
        start_task(sandbox_.loop().get_executor(), admit_when_up(has_kept));
        gateway_.hold_clients_until(steady_now() + kHoldClientsFor);
        seen_.clear();  // The server learns of the new containers at once.
      }
      co_return Result<void>();
    }
    close_for(policy.error());
    // The log was restored from a backup, without the reservations. An upgrade logs a start of its own.
    if (policy.error().slug == "workload.instance.unknown" && upgrade_ == Upgrade::none) {
      gateway_.drop_credit(false);
      HF_CO_CHECK(co_await run_blocking(sandbox_.pools().watch, register_again));
    }
    co_return std::unexpected<Error>(policy.error());
  }

  /// A kept container, such as a proxy, accepts requests before the new ones behind it can serve them.
  Async<void> admit_when_up(bool has_kept) {
    while (has_kept && upgrade_ == Upgrade::none && gateway_.is_draining() && !sandbox_.runtime().is_up())
      co_await pause_for(kUpgradeCheckEvery);
    if (upgrade_ == Upgrade::none) gateway_.admit_requests();
  }

  void close_for(const Error& error) {
    server_wait_.set(error, "the server");
    port_wait_.clear();
    if (snapshots_ && error.slug == "handover.moved") snapshots_->set_moved();
    // A server that responds may say why it is unavailable.
    const bool has_reason = is_loss_of_contact(error) && !error.slug.starts_with("http.");
    if (has_reason && std::exchange(last_reason_, error.slug) != error.slug) launch_.gateway.notify(error.text());
    if (is_loss_of_contact(error)) return gateway_.pause_without_contact();
    gateway_.close_all(error.what + " [" + std::string(error.slug) + "]");
  }

  /// Sets `end_` if the error is final. Any other error may pass, such as a failover or a refused certificate.
  bool ends_instance(const Error& error) {
    if (error.slug == "workload.instance.stopped") {
      is_stop_logged_ = true;
      launch_.gateway.notify(error.what);
    } else if (error.slug == "workload.instance.replaced" || error.slug == "caller.gateway" ||
               error.slug == "caller.workload" || error.slug == "workload.runtime") {
      end_ = std::unexpected<Error>(error);
    } else {
      return false;
    }
    return true;
  }

  void begin_upgrade() {
    // A release that is ready is replaced only if the server refuses its start.
    if (upgrade_ == Upgrade::preparing || (upgrade_ == Upgrade::ready && !is_stop_logged_)) return;
    upgrade_ = Upgrade::preparing;
    start_task(sandbox_.loop().get_executor(), prepare_upgrade());
  }

  /// Tries until the replaced release loses its grace. Meanwhile a file can arrive, or a corrected release.
  Async<Result<void>> stage_next_release() {
    std::optional<Hash> unpacked;
    WaitStatus waiting;
    const auto stage = [this, &unpacked]() -> Result<void> {
      unpacked.reset();
      HF_TRY(const sealed::WorkloadSpec spec, next_release_());
      unpacked = spec.hash(launch_.pod.name);
      staged_ = std::make_shared<const sealed::WorkloadSpec>(spec);
      return sandbox_.runtime().stage(spec);
    };
    for (std::string reported; !gateway_.is_shut_down();) {
      tried_at_ = steady_now();
      Result<void> staged = co_await run_blocking(sandbox_.pools().upgrade, stage);
      // The trustee's secrets are not the release's fault.
      const bool is_faulty = !staged && staged.error().code == Code::invalid && !is_out_of_space(staged.error()) &&
                             !staged.error().slug.starts_with("workload.secret.") &&
                             !staged.error().slug.starts_with("file.");
      unstartable_ = is_faulty ? unpacked : std::nullopt;
      if (staged) break;
      const Error& error = staged.error();
      if (is_loss_of_contact(error)) {
        co_await pause_for(kRetryAfter);
        continue;
      }
      if (launch_.cluster || !has_grace_ || error.slug == "workload.release") co_return staged;
      waiting.set(error, "a release that can start");
      if (const std::string cause = std::string(error.slug) + error.where; std::exchange(reported, cause) != cause) {
        launch_.gateway.notify(
            "the new release cannot start yet, and the earlier one serves for ten minutes at most: " + error.text());
      }
      const Moment next_try = steady_now() + (unstartable_ ? kUnstartableCheckEvery : kMissingFileCheckEvery);
      while (has_grace_ && steady_now() < next_try) co_await pause_for(kUpgradeCheckEvery);
    }
    co_return Result<void>();
  }

  /// A release that cannot run in time ends the instance, because the old one is no longer approved.
  Async<void> prepare_upgrade() {
    const auto replaces_running = [this] { return sandbox_.runtime().replaces_running(); };
    const auto stop_replaced = [this] {
      sandbox_.runtime().stop_replaced();
      return true;
    };
    const Result<void> staged = co_await stage_next_release();
    if (gateway_.is_shut_down()) co_return;
    if (!staged) {
      end_ = staged;
      co_return sandbox_.loop().stop();
    }
    // A cluster's deployer waits by itself. A withdrawal ends the grace, and with it this wait.
    if (snapshots_ && !launch_.cluster && has_grace_) {
      snapshots_->announce_release(staged_);
      const Moment until = std::min(tried_at_ + kUpgradeWithin, steady_now() + kReleaseSnapshotWithin);
      while (has_grace_ && snapshots_->delays_release() && steady_now() < until) {
        co_await pause_for(kUpgradeCheckEvery);
        if (gateway_.is_shut_down()) co_return;
      }
    }
    gateway_.hold_clients_until(Moment::max());
    if (snapshots_) snapshots_->set_release(nullptr);
    const bool interrupts = co_await run_blocking(sandbox_.pools().upgrade, replaces_running);
    if (interrupts && has_grace_) co_await gateway_.drain_requests();
    if (gateway_.is_shut_down()) co_return;
    co_await run_blocking(sandbox_.pools().upgrade, stop_replaced);
    upgrade_ = Upgrade::ready;
  }

  /// Under runc the replaced containers have ended, unless `is_early`. Another start then follows when they have.
  Async<Result<void>> start_new_release(bool is_early) {
    gateway_.drop_credit(true);
    const Report last = is_stop_logged_ ? Report() : std::exchange(gateway_.unreported(), {});
    const auto replace_instance = [this, &last, is_early]() -> Result<void> {
      if (log_stop(last)) return log_start(is_early);
      return fail(Code::conflict, "workload.instance.stopped", "", "this instance was stopped during its upgrade");
    };
    const Result<void> replaced = co_await run_blocking(sandbox_.pools().watch, replace_instance);
    if (!replaced) {
      close_for(replaced.error());
      co_return replaced;
    }
    if (is_early) co_return Result<void>();
    upgrade_ = Upgrade::none;
    started_ = staged_->hash(launch_.pod.name);
    seen_.clear();
    has_containers_to_start_ = true;
    co_return Result<void>();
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
      const Result<void> sent = co_await run_blocking(sandbox_.pools().watch, send);
      if (!sent && sent.error().code == Code::refused) {
        launch_.gateway.notify("some totals were not logged: " + sent.error().text());
      } else if (!sent) {
        keep_for_later(report);
      }
    }
  }

  Async<void> write_metrics() {
    while (!gateway_.is_shut_down()) {
      const std::string rendered = metrics_.render(gateway_, sandbox_.runtime());
      const auto write = [this, &rendered] {
        metrics_.write(rendered);
        return true;
      };
      co_await run_blocking(sandbox_.pools().output, write);
      co_await pause_for(kMetricsEvery);
    }
  }

  Async<void> watch_disk() {
    const auto find = [this] { return find_full_disk(launch_.pod.volumes_folder); };
    for (WaitStatus waiting; !gateway_.is_shut_down();) {
      const std::string full = co_await run_blocking(sandbox_.pools().output, find);
      if (!full.empty()) {
        const std::string text =
            "waiting for disk space: " + full + " is full; containers that fail start again when there is room";
        if (waiting.set(text)) launch_.gateway.notify(text);
        may_fail_at_ = steady_now() + kKeptRecoverWithin;  // The trustee's disk is not the release's fault.
      } else if (waiting.clear()) {
        launch_.gateway.notify("the disk has room again");
        if (snapshots_) snapshots_->retry_now();
      }
      co_await pause_for(kDiskCheckEvery);
    }
  }

  Async<void> watch_sites() {
    const auto is_front_page_broken = [this](const Policy::Entry& port) {
      const int status = front_page_status(sandbox_.runtime(), sandbox_.network(), port);
      // Behind a cluster's Ingress, the port may lead to no single Service.
      return status >= 500 || (status == 0 && !launch_.cluster);
    };
    while (!gateway_.is_shut_down()) {
      co_await gateway_.check_sites(is_front_page_broken);
      co_await pause_for(kSiteCheckEvery);
    }
  }

  std::string awaited_containers() const {
    if (upgrade_ != Upgrade::none || has_containers_to_start_) return "the new release is being prepared";
    if (was_closed_) return "the data is being loaded";
    const std::vector<ContainerState> containers = sandbox_.runtime().containers();
    std::string out = containers.empty() ? "the containers have not started" : "";
    for (const ContainerState& each : containers) {
      if (each.state == "finished" || (each.state == "running" && each.has_process)) continue;
      out.append(out.empty() ? "" : ", ").append("container '" + each.name + "' is ").append(each.state);
    }
    return out;
  }

  /// The app sees each probe of its ports, so a ready one is probed again only after a change.
  Async<void> report_dev_status() {
    for (DevAccess::Status last; !gateway_.is_shut_down();) {
      DevAccess::Status now{to_hex(started_.view()), unstartable_ ? to_hex(unstartable_->view()) : "",
                            gateway_.agreement_version(), awaited_containers()};
      if (now != last && now.awaited.empty()) now.awaited = co_await gateway_.find_awaited_port();
      if (std::exchange(last, now) != now) launch_.gateway.dev.on_status(now);
      co_await pause_for(kReportCheckEvery);
    }
  }

  void keep_for_later(const Report& report) {
    for (const auto& [attempt, count] : report.blocked) gateway_.keep_blocked(attempt, count);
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
  const NextRelease& next_release_;
  InstanceMetrics metrics_{launch_};
  std::string seen_, last_reason_;
  WaitStatus server_wait_, port_wait_;
  Result<void> end_;
  Upgrade upgrade_ = Upgrade::none;
  bool has_containers_to_start_ = false;  ///< They start once a policy has opened their destinations.
  std::atomic<bool> is_stop_logged_ = false;
  bool was_closed_ = false;
  std::string_view closure_ = "policy";     ///< who or what closes ports in the last policy
  bool is_early_start_due_ = false;         ///< The server did not respond to the last one.
  Readiness outcome_ = Readiness::pending;  ///< of the started release
  Moment may_fail_at_, tried_at_;
  std::optional<Hash> unstartable_;
  std::unique_ptr<ExecServer> commands_;
  bool has_grace_ = true;  ///< The server has not refused the last policy.
  Hash started_ = launch_.spec.hash(launch_.pod.name);
  bool has_handed_over_ = false;  ///< The volumes are deleted, and this trustee's log is closed.
  std::shared_ptr<const sealed::WorkloadSpec> staged_ = std::make_shared<const sealed::WorkloadSpec>(launch_.spec);
  std::unique_ptr<SnapshotAgent> snapshots_;
};

}  // namespace

Result<void> run_instance(const Launch& launch, const SandboxNetwork& network, Control& control,
                          const NextRelease& next_release) {
  // The sandbox creates the volumes, which a later start must not take for restored ones.
  if (launch.snapshots && launch.snapshots->state.phase != VolumeState::Phase::unknown)
    HF_CHECK(launch.snapshots->data.write_state(launch.snapshots->state));
  Sandbox sandbox(launch, network, &control);
  HF_CHECK(sandbox.prepare(launch.events));
  return Instance(sandbox, control, launch, next_release).run();
}

Result<Report> run_trial(const Launch& launch, const std::vector<EndpointRule>& ports,
                         std::optional<std::chrono::seconds> duration, TrialProgress& progress) {
  HF_TRY(const SandboxNetwork network, SandboxNetwork::create());
  Sandbox sandbox(launch, network, nullptr);
  HF_CHECK(sandbox.prepare(launch.events));
  Policy policy;
  for (const EndpointRule& port : ports) policy.endpoints.push_back({port});
  HF_CHECK(sandbox.gateway().apply(policy, Moment::max()));
  const Moment end = duration ? steady_now() + *duration : Moment::max();
  sandbox.runtime().start_staged();
  while (!progress.is_over(sandbox.runtime().containers()) && !sandbox.loop().stopped() && steady_now() < end)
    sandbox.loop().run_for(20ms);
  sandbox.finish();
  sandbox.loop().restart();
  sandbox.loop().run_for(50ms);  // Attempts of the last moment may still wait in a socket.
  return std::move(sandbox.gateway().unreported());
}

}  // namespace holdfast::workload
