// A server from its start to its stop: alone or in a cluster, through elections and a handover.
#pragma once

#include <functional>
#include <string>

#include "server/access_log.h"
#include "server/lifecycle/serve_keys.h"
#include "server/signals.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// How the server asks and informs the person who started it.
struct ServerTerminal {
  KeyLoader load_key;
  std::function<void(const Error&)> warn;
  std::function<void(const Ready&, bool has_agreement)> announce;  ///< It is called once.
};

/// Serves until `signals` asks for a stop. `ready_file` exists while the server accepts connections.
Result<void> run_server(const server::Config& config, server::Signals& signals, const server::AccessLog& log,
                        const std::string& ready_file, const ServerTerminal& terminal);

}  // namespace holdfast::cli
