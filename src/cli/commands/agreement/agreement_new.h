#pragma once

#include <CLI/App.hpp>

#include "cli/frame/command.h"

namespace holdfast::cli {

/// `new`, of the group `agreement`.
void add_agreement_new(CLI::App& group, Session& session);

}  // namespace holdfast::cli
