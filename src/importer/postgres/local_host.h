#pragma once

#include <string_view>

namespace holdfast::importer {

/// True if a connection to a database at `host` needs no TLS: it is a socket, on loopback, or another container of the
/// workload in which this process runs.
bool is_local_database(std::string_view host);

}  // namespace holdfast::importer
