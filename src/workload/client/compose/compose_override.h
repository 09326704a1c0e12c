// Drafts a Compose file that removes fixed addresses, UDP ports and Docker's socket from a project.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

/// Compose does not read a file of this name by itself, so the project stays the same under Docker.
inline constexpr const char* kDraftedOverride = "compose.holdfast.yaml";

struct ComposeOverride {
  std::string text;
  std::vector<std::string> changes;  ///< one sentence for each; empty if the project needs none
  bool is_safe = true;               ///< False if the app may lose a function or a protection.
  bool drops_udp = false;            ///< A port that looks like HTTP/3 counts as safe, but may be a relay for calls.
};

/// `release` is the project's translation, which has the mounted files. The text has none of the project's variables.
ComposeOverride draft_override(const ComposeProject& project, const ComposeRelease& release);

}  // namespace holdfast::workload
