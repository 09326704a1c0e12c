// Drafts how each volume of a Compose project is saved.
#pragma once

#include "workload/client/compose/compose_release.h"

namespace holdfast::workload {

/// The workload file's section `volumes`, with the databases first. It adds a note for each database.
std::string draft_saved_volumes(const ComposeProject& project, const ComposeRelease& release,
                                std::vector<std::string>& notes);

/// In quotes, unless YAML reads it as this text without them.
std::string drafted_scalar(const std::string& text);

}  // namespace holdfast::workload
