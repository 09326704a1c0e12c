#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "workload/sandbox/bundle.h"
#include "workload/sandbox/network.h"

namespace holdfast::workload {

/// Checks that this process may create sandboxes and that the tools are installed. It then gets its own mount
/// namespace, so its mounts end with it. Call it before any thread starts. Errors: refused "workload.privileges";
/// unavailable "workload.tool.missing".
Result<void> prepare_host();

/// A file system in memory that only this process and its children see. It is unmounted with this object.
class PrivateTmpfs {
 public:
  PrivateTmpfs() = default;
  PrivateTmpfs(const PrivateTmpfs&) = delete;
  PrivateTmpfs& operator=(const PrivateTmpfs&) = delete;
  ~PrivateTmpfs();
  Result<void> mount_at(const std::string& folder);

 private:
  std::string folder_;
};

/// Creates the container and deletes it without running it, so that a machine without control groups or a wrong command
/// is reported before anything starts. Errors: invalid "workload.container".
Result<void> check_container_starts(const std::string& runc, const SandboxNetwork& network, const Bundle& bundle);

/// Both functions are called from the containers' threads.
struct PodEvents {
  std::function<void(const std::string& container, std::string_view line)> on_output;
  /// Returns true if the container is to be restarted. It is not called for containers that the pod stops.
  std::function<bool(const std::string& container, int exit_code)> on_exit;
};

/// Runs containers under runc, one thread each, and restarts them with a growing delay. Each runc leads its own PID
/// namespace and is killed with its thread, so no container outlives runc or this process.
class Pod {
 public:
  /// `network` must outlive the pod. `grace` is the time between the stop signal and SIGKILL.
  Pod(std::string runc, const SandboxNetwork& network, const std::vector<Bundle>& bundles, PodEvents events,
      std::chrono::seconds grace);
  Pod(const Pod&) = delete;
  Pod& operator=(const Pod&) = delete;
  /// Stops the containers and waits for them.
  ~Pod();

 private:
  struct Container {
    Bundle bundle;
    pid_t runtime = 0;  ///< under mutex_; 0 while it does not run
    std::thread thread{};
  };
  void remove_leftover_cgroups() const;
  void supervise(Container& container);
  Result<int> run_once(Container& container);
  void relay_output(const std::string& name, int output) const;

  std::string runc_;
  const SandboxNetwork& network_;
  PodEvents events_;
  std::chrono::seconds grace_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stopping_ = false;  ///< under mutex_
  std::list<Container> containers_;
};

}  // namespace holdfast::workload
