#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::workload {

enum class Readiness : std::uint8_t {
  pending,
  ready,   ///< It has finished, is healthy, or has no health check and has run for ten seconds.
  failed,  ///< It has failed for good, is unhealthy, or has exited eight times in a row.
};

struct ContainerState {
  std::string name;
  /// One of the "Container states" in docs/move-in/workload-operation.md.
  std::string_view state;
  std::uint64_t restarts = 0;
  Readiness readiness = Readiness::pending;
  bool has_process = false;
  std::optional<int> last_exit_code{};
  bool is_undecided = false;  ///< It is a task whose outcome is unknown, and waits for the trustee's decision.
};

/// Of a release, at this moment.
inline Readiness readiness_of(const std::vector<ContainerState>& containers) {
  const auto has = [&](Readiness wanted) {
    return std::ranges::count(containers, wanted, &ContainerState::readiness) > 0;
  };
  if (has(Readiness::failed)) return Readiness::failed;
  return containers.empty() || has(Readiness::pending) ? Readiness::pending : Readiness::ready;
}

}  // namespace holdfast::workload
