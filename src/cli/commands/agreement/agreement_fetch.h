#pragma once

#include "cli/frame/command.h"

namespace holdfast::cli {

void add_agreement_fetch(CLI::App& group, Session& session);

}  // namespace holdfast::cli
