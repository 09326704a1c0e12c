#pragma once

#include "base/descriptor.h"
#include "workdir/config/config.h"
#include "server/http/transport.h"

namespace holdfast::server {

/// A connection is a file to the kernel; the soft limit is often far below what it lets us have.
void raise_file_limit(std::uint32_t connections);
/// Errors: invalid "config.address"; unavailable "server.listen".
Result<Tcp::acceptor> listen_on(boost::asio::io_context& io, const Endpoint& endpoint);
/// Replaces port 0 with a free port. The kernel gives that port to no other socket while the result is open, but
/// listen_on can use it. Errors: as listen_on.
Result<Descriptor> reserve_port(Endpoint& endpoint);
/// On a copy of a socket that listens already. Errors: unavailable "server.listen".
Result<Tcp::acceptor> listen_with(boost::asio::io_context& io, int socket);

}  // namespace holdfast::server
