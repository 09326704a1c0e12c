// Checks that turning values into secrets has not changed what a container gets.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

/// By name: the containers that Compose's own rendering of the project gives.
using RenderedContainers = std::map<std::string, sealed::ContainerSpec>;

/// A secret has one value, but Compose can give its variable another in an included project, or by another default.
/// Such a variable becomes the secret SERVICE.NAME as a whole. `release` still has the markers.
void separate_differing_variables(const ComposeProject& project, const RenderedContainers& rendered,
                                  ComposeRelease& release);

/// Substitutes the secrets as the gateway does, and reports each difference without quoting a value.
void compare_with_rendering(const ComposeProject& project, const RenderedContainers& rendered, ComposeRelease& release);

}  // namespace holdfast::workload
