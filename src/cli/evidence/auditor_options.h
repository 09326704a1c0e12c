#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>

#include "cli/frame/client.h"
#include "audit/verify/source.h"

namespace holdfast::cli {

/// --as, --cert, --key and --server: the certificate with which an auditor fetches the log's private parts.
void add_auditor_options(CLI::App& command, ClientOptions& auditor);

/// Nothing if no certificate was named. The private parts come from --server, else from `log` if that is an https URL,
/// else from the server of the working directory.
Result<std::optional<verify::AuditorAccess>> find_auditor(const ClientOptions& auditor, const std::string& log);

}  // namespace holdfast::cli
