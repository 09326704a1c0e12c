#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::workload {

/// A read returns at most this much of the end of the output.
inline constexpr std::size_t kOutputBytesMax = 1U << 20;

struct Canary {
  std::string address, token;
  std::uint16_t port = 0;
};

/// A read of the workload's output, which the server has authorised.
struct OutputRequest {
  std::string id, pod, container;
  std::uint64_t lines = 0;         ///< 0: all
  bool is_previous = false;        ///< of the container's run before its last restart
  std::optional<Canary> canary{};  ///< set: the findings of a check are wanted instead
};

/// Returns the whole text if `lines` is 0.
inline std::string last_lines(const std::string& text, std::size_t lines) {
  std::size_t start = lines == 0 ? 0 : text.size();
  for (; lines > 0 && start > 0; --lines) start = start < 2 ? 0 : text.rfind('\n', start - 2) + 1;
  return text.substr(start);
}

}  // namespace holdfast::workload
