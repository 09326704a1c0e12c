#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

struct LeftBehind {
  std::uint32_t line = 0;
  std::string text;  ///< whole sentences
};

/// The app's data that backups, the escrow and a handover lack, as far as the agreement shows it.
std::vector<LeftBehind> left_behind(const Plan& plan);

}  // namespace holdfast::agreement
