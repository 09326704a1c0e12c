#pragma once

#include <map>

#include "workload/sandbox/container_state.h"

namespace holdfast::workload {

/// Decides when a trial is over. Its containers restart as they do in production, so they may never all end.
class TrialProgress {
 public:
  /// Takes the present states. True once each container has ended, waits in vain, or keeps failing although the others
  /// have done their work.
  bool is_over(const std::vector<ContainerState>& containers);
  /// The containers that had failed, or had not started, at the last call.
  std::vector<ContainerState> failures() const;

 private:
  std::vector<ContainerState> last_;
  std::map<std::string, bool> has_succeeded_;
  std::map<std::string, std::uint64_t> restarts_needed_;
};

}  // namespace holdfast::workload
