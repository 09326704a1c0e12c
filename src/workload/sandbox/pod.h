#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/stream.h"
#include "workload/sandbox/bundle.h"
#include "workload/sandbox/container_state.h"
#include "workload/sandbox/health.h"
#include "workload/sandbox/network.h"
#include "workload/sandbox/task_history.h"

namespace holdfast::workload {

/// True if `container` starts only after the one with this name has finished.
bool awaits_end_of(const sealed::ContainerSpec& container, const std::string& name);

/// Checks that this process may create sandboxes and that the tools are installed. It then gets its own mount
/// namespace, so its mounts end with it. Call it before any thread starts. Errors: refused "workload.privileges";
/// unavailable "workload.tool.missing".
Result<void> prepare_host(bool runs_containers = true);

/// Creates the container and deletes it without running it, so that a machine without control groups or a wrong command
/// is reported before anything starts. Errors: invalid "workload.container".
Result<void> check_container_starts(const std::string& runc, const SandboxNetwork& network, const Bundle& bundle);

/// The functions are called from the containers' threads.
struct PodEvents {
  std::function<void(const std::string& container, std::string_view line)> on_output;
  /// Returns true if the container is to be restarted. It is not called for containers that the pod stops.
  std::function<bool(const sealed::ContainerSpec& container, int exit_code)> on_exit;
  /// A container that fails while this is true starts again when it turns false, whatever on_exit returns. Optional.
  std::function<bool()> is_disk_full{};
  /// Announces that a task with `once` waits for Pod::decide, and returns that text. If this is not set, such a task
  /// runs again.
  std::function<std::string(const std::string& container)> on_undecided{};
};

using Bundles = std::vector<std::shared_ptr<const Bundle>>;

/// Runs containers under runc, one thread each, and restarts them with a growing delay. Each runc leads its own PID
/// namespace and is killed with its thread, so no container outlives runc or this process. Thread-safe.
class Pod {
 public:
  /// `network` must outlive the pod. `grace` is the default time between the stop signal and SIGKILL.
  Pod(std::string runc, const SandboxNetwork& network, PodEvents events, std::chrono::seconds grace,
      TaskHistory history)
      : runc_(std::move(runc)),
        network_(network),
        events_(std::move(events)),
        grace_(grace),
        history_(std::move(history)) {}
  Pod(const Pod&) = delete;
  Pod& operator=(const Pod&) = delete;
  ~Pod() { stop_except({}); }

  /// Starts the bundles that the pod does not have yet, each once its dependencies are met. Nothing waits for the
  /// containers in `held`. `ignoring_health` is that of RunLimits.
  void start(const Bundles& bundles, std::set<std::string> held, std::set<std::string> ignoring_health);
  /// Stops all other containers, each before those on which it depends, and waits for them.
  void stop_except(const Bundles& kept);
  std::vector<ContainerState> states() const;
  /// True if each task has finished, and each other container is healthy or, without a check, has run for a second.
  bool is_up() const;
  /// A task that keeps failing or never ends does not count, or it would prevent all snapshots.
  bool has_running_task() const;
  /// Records the outcome of a task that is undecided. Errors: conflict "workload.exec"; those of TaskHistory.
  Result<void> decide(const std::string& name, bool has_succeeded) const;
  /// As while_frozen, for the running containers. execute() waits meanwhile, except in the spared ones.
  Result<bool> while_paused(std::chrono::milliseconds longest, const std::function<Result<void>()>& work,
                            const std::set<std::string>& spared);
  /// Runs a command in a container, with its user, limits and confinement. A container that does
  /// not run gives an exit code other than 0. Errors: those of stream_command.
  Result<CommandEnd> execute(const std::string& name, const std::vector<std::string>& words,
                             const Streams& streams) const;

 private:
  using Time = std::chrono::steady_clock::time_point;
  /// The members after `thread` are under mutex_.
  struct Container {
    std::shared_ptr<const Bundle> bundle;
    std::thread thread{};
    pid_t runtime = 0;  ///< 0 while it does not run
    bool is_stopping = false, has_finished = false;
    std::uint64_t restarts = 0;
    Time stable_at{};  ///< It counts as restarting until then.
    Time started_at{};
    std::uint64_t exits_in_a_row = 0;
    std::optional<int> exit_code{};  ///< of its last run
    Health health = Health::starting;
    bool has_begun = false;   ///< Its dependencies were met.
    bool is_stuck = false;    ///< The pod ends this run, because it has not recovered from a full disk.
    bool is_in_run = false;   ///< from before a start until its exit code is known
    bool is_service = false;  ///< It looked like a task by its settings, but listens or does not end.
    bool is_undecided = false, is_paused = false;
  };
  // The functions up to the empty line need mutex_.
  bool is_met(const std::string& name, sealed::StartCondition condition, bool accepts_unhealthy) const;
  bool is_waiting(const Container& container) const;
  bool is_task(const Container& container) const;
  bool is_up(const Container& container, std::chrono::seconds for_at_least) const;
  ContainerState state_of(const Container& container) const;
  void stop_in_order(const std::vector<Container*>& stopping, std::unique_lock<std::mutex>& lock);
  void await_dependencies(Container& container, std::unique_lock<std::mutex>& lock);
  void end_stuck_run(Container& container, std::unique_lock<std::mutex>& lock);
  void await_room(const Container& container, Time until, std::unique_lock<std::mutex>& lock);
  /// Repeats a step of the history while the disk is full. Returns false if it has failed.
  bool record_task(const Container& container, const std::function<Result<void>()>& step,
                   std::unique_lock<std::mutex>& lock);
  /// Returns true if the task may run.
  bool begin_task(Container& container, std::unique_lock<std::mutex>& lock);
  /// `exit_code` is empty if the task did not run.
  void end_task(const Container& container, std::optional<int> exit_code, std::unique_lock<std::mutex>& lock);

  void watch_for_service(Container& container, pid_t runtime, const std::stop_token& stop);
  void check_health(Container& container, const std::stop_token& stop);
  void supervise(Container& container);
  Result<int> run_once(Container& container);

  std::string runc_;
  const SandboxNetwork& network_;
  PodEvents events_;
  std::chrono::seconds grace_;
  TaskHistory history_;
  SecretMask mask_;
  mutable std::atomic<std::uint64_t> commands_ = 0;
  std::atomic<std::uint64_t> pauses_begun_ = 0, pauses_ended_ = 0;
  std::recursive_mutex change_mutex_;  ///< held by start(), stop_except() and while_paused(), before mutex_
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::list<Container> containers_;               ///< changed under both mutexes
  std::set<std::string> held_, ignoring_health_;  ///< under mutex_
};

}  // namespace holdfast::workload
