#pragma once

#include "cli/frame/command.h"

namespace holdfast::cli {

/// rotate-root, of the group `key`.
void add_key_rotate_root(CLI::App& group, Session& session);

}  // namespace holdfast::cli
