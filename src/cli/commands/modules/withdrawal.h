// `reject` and `withdraw`, of modules and of workloads. A withdrawal is final, so neither guesses what is meant.
#pragma once

#include "cli/frame/command.h"

namespace holdfast::cli {

void add_module_withdrawal(CLI::App& group, Session& session);
void add_workload_withdrawal(CLI::App& group, Session& session);

}  // namespace holdfast::cli
