#pragma once

#include <boost/json/fwd.hpp>

#include "workdir/client.h"

namespace holdfast::cli {

/// Returns the body of the response, which comes when the server has copied everything. That can take hours.
Result<std::string> request_backup(const ClientOptions& options, const boost::json::object& body);
/// holdfast backup --rotate
Result<int> rotate_backups(ClientOptions options, bool only_if_due, bool as_json);

}  // namespace holdfast::cli
