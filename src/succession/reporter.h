#pragma once

#include "audit/log_copy/evidence.h"

namespace holdfast::succession {

/// How a long operation reaches its user.
struct Reporter {
  std::function<void(std::string_view text)> warn;
  /// Begins a step, which lasts as long as the result. A total of 0 is unknown.
  std::function<log_copy::OnProgress(std::string what, std::string unit)> progress;
};

}  // namespace holdfast::succession
