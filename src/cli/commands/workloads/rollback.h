// Recognises a release for Kubernetes that goes back to earlier images.
#pragma once

#include "cli/frame/client.h"
#include "workload/manifests/release.h"

namespace holdfast::cli {

/// Names the Jobs that would run with an older image than one which the release replaces. Empty if there are none.
/// `shown` is the response of GET /v1/modules/HASH for `release`. Errors: those of the server.
Result<std::string> rollback_warning(Client& client, const workload::ClusterRelease& release,
                                     const boost::json::value& shown);

}  // namespace holdfast::cli
