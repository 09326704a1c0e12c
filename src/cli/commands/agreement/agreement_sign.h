#pragma once

#include <CLI/App.hpp>
#include <string>

#include "cli/frame/command.h"

namespace holdfast::cli {

void add_agreement_sign(CLI::App& group, Session& session);

/// How a signed version with a new log key comes into force.
std::string offline_step(bool is_succession, const std::string& file);

}  // namespace holdfast::cli
