// The version of everything that a server exchanges with gateways and mirrors (src/protocol/README.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast {

inline constexpr std::uint64_t kProtocol = 1;
inline constexpr std::string_view kProtocolField = "Holdfast-Protocol";

/// `client` is "gateway" or "mirror". A side that states no number has 0. The error is an outage, so that each side
/// waits for the other's upgrade.
inline Result<void> check_protocol(std::uint64_t of_server, std::uint64_t of_client, const std::string& client) {
  if (of_server == of_client) return {};
  return fail(Code::unavailable, "server.protocol", "",
              "the server has protocol " + std::to_string(of_server) + ", and the " + client + " has " +
                  std::to_string(of_client) + "; upgrade Holdfast for the " +
                  (of_server < of_client ? "server" : client) + ", and restart it");
}

}  // namespace holdfast
