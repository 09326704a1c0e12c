// The gateway's own requests to an app's ports. Both calls block.
#pragma once

#include "workload/runtime.h"

namespace holdfast::workload {

bool accepts_connection(const Runtime& runtime, const SandboxNetwork& network, const EndpointRule& port);

/// The status with which the app behind an HTTPS port answers `GET /` for its first host. 0 if there is no answer
/// within ten seconds.
int front_page_status(const Runtime& runtime, const SandboxNetwork& network, const Policy::Entry& port);

}  // namespace holdfast::workload
