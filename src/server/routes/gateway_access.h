#pragma once

#include "server/http/tls.h"
#include "server/routes/routes.h"

namespace holdfast::server {

/// Refuses a gateway or a mirror of another protocol. It comes before the routing, because that protocol may have other
/// routes. Errors: those of check_protocol.
Result<void> check_client_protocol(std::string_view target, const Exchange& exchange);

/// For a request under a gateway's certificate. The workload reaches only the routes of an app's backend: tickets and
/// proposals, for example, would publish its text. The routes of workloads need the gateway's proof. Errors: refused
/// "caller.workload", which is recorded.
Result<void> check_gateway_access(Service& service, const Operation& operation, const Exchange& exchange,
                                  const Peer& peer);

}  // namespace holdfast::server
