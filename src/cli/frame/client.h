#pragma once

#include <CLI/App.hpp>

#include "workdir/client.h"

namespace holdfast::cli {

/// --dir, --as, --server, --cert, --key, --ca.
void add_client_options(CLI::App& command, ClientOptions& options);

}  // namespace holdfast::cli
