// The part of `init --succeed` that comes from the agreement in force.
#pragma once

#include "agreement/plan.h"
#include "cli/commands/admin/init.h"

namespace holdfast::cli {

struct SuccessorOptions {
  std::string in_force, country, rules;
  std::vector<std::string> witnesses;  ///< NAME=URL
};

struct Predecessor {
  std::string text;
  agreement::PlanPtr plan;
};

/// Reads the version in force, and sets the origin and the witnesses in `options`.
Result<Predecessor> read_predecessor(const SuccessorOptions& successor, InitOptions& options, bool is_repeat = false);
/// Writes the next version into the new working directory, and returns its path.
Result<std::string> write_next_version(const Predecessor& before, const SuccessorOptions& successor,
                                       const InitOptions& options);

}  // namespace holdfast::cli
