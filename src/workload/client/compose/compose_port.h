// Guesses which port of a Compose project serves its site.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

struct WebPortGuess {
  int score = 0;  ///< 0 if no service names a port
  std::string service;
  std::uint64_t port = 80;
};

/// True if the service asks Traefik, Caddy or nginx-proxy for a route.
bool is_routed_service(const boost::json::value& service);

/// A route of a proxy counts most, then a published port. Among equals, a proxy and the usual ports come first, and a
/// health check decides between the ports of one service. `release` has the images.
WebPortGuess guess_web_port(const ComposeProject& project, const ComposeRelease& release);

}  // namespace holdfast::workload
