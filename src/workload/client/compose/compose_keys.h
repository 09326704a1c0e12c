// Decides for each key of a Compose service whether it is translated, harmless, worth a warning or refused.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

/// Adds problems and notes. A key that this version does not know is a problem.
void check_service_keys(const std::string& name, const boost::json::value& service, ComposeRelease& release);
void check_compose_networks(const ComposeProject& project, ComposeRelease& release);

}  // namespace holdfast::workload
