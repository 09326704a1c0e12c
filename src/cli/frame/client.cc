#include "cli/frame/client.h"

#include <string>

namespace holdfast::cli {

void add_client_options(CLI::App& command, ClientOptions& options) {
  const std::string group = "Connection and authentication";
  command.add_option("--as", options.as, "Authenticate with clients/NAME.crt (default: the profile's name)")
      ->group(group);
  command
      .add_option("--dir", options.dir,
                  "Working directory or profile (default: $HOLDFAST_DIR, ., ~/.config/holdfast, or /var/lib/holdfast)")
      ->group(group);
  command
      .add_option("--server", options.server, "Server URL (default: $HOLDFAST_SERVER, or from the working directory)")
      ->group(group);
  command.add_option("--cert", options.cert, "Client certificate, in PEM format")->group(group);
  command.add_option("--key", options.key, "Private TLS key of the client certificate, in PEM format")->group(group);
  command.add_option("--ca", options.ca, "CA certificate for verifying the server, in PEM format")->group(group);
}

}  // namespace holdfast::cli
