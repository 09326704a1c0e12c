#pragma once

#include <string>

#include "protocol/output.h"

namespace holdfast::workload {

/// A read returns at most this much of the end of the output.
inline constexpr std::size_t kOutputBytesMax = 1U << 20;

using protocol::Canary;
using protocol::OutputRequest;

/// Returns the whole text if `lines` is 0.
inline std::string last_lines(const std::string& text, std::size_t lines) {
  std::size_t start = lines == 0 ? 0 : text.size();
  for (; lines > 0 && start > 0; --lines) start = start < 2 ? 0 : text.rfind('\n', start - 2) + 1;
  return text.substr(start);
}

}  // namespace holdfast::workload
