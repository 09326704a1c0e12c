// Translates a Compose project into the containers of a release (docs/reference/compose.md).
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

/// Reads mounted files, but runs no program. Without `images`, it finds the problems that do not depend on them.
ComposeRelease translate_compose(const ComposeProject& project, const ComposeChoices& choices,
                                 ServiceImages images = {});

/// Pulls only if the project has no problem. Errors: invalid "workload.compose.unsupported", with all problems; those
/// of pull_service_images.
Result<ComposeRelease> resolve_compose(const ComposeProject& project, const ComposeChoices& choices,
                                       const PullOptions& pull);

}  // namespace holdfast::workload
