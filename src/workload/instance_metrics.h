// An instance's metrics, which docs/operate/monitoring.md lists. They go to a file, so the sandbox cannot reach them.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "workload/runtime.h"

namespace holdfast::workload {

class Gateway;

/// Sums restarts over containers that come and go. The sum never falls, and starts at the first update.
class RestartCounter {
 public:
  void update(const std::vector<ContainerState>& containers);
  std::uint64_t total() const { return total_; }

 private:
  std::optional<std::map<std::string, std::uint64_t>> last_;
  std::uint64_t total_ = 0;
};

/// The containers of Kubernetes pods. One that is still being created is left out. A pod that cannot serve adds an
/// entry with the state "unready".
std::vector<ContainerState> containers_of_pods(const boost::json::array& pods);

/// Only one thread at a time may call it.
class InstanceMetrics {
 public:
  explicit InstanceMetrics(const Launch& launch) : launch_(launch) {}

  /// It must run on the gateway's loop.
  std::string render(const Gateway& gateway, const Runtime& runtime);
  /// It blocks. A failure is reported once, and stops nothing.
  void write(const std::string& rendered);

 private:
  const Launch& launch_;
  RestartCounter restarts_;
  bool is_restart_pending_ = false, has_write_failed_ = false;
};

/// Records that no gateway runs, so that a start that keeps failing raises an alert. Errors: those of write_file.
Result<void> write_stopped_metrics(const Launch& launch);

}  // namespace holdfast::workload
