#pragma once

#include <boost/json/fwd.hpp>

#include "workdir/client.h"

namespace holdfast::cli {

/// Returns the body of the response, which comes when the server has copied everything. That can take hours.
Result<std::string> request_backup(const ClientOptions& options, const boost::json::object& body);
/// conflict "handover.backup" unless the working directory's running server has taken and checked a backup.
Result<void> require_checked_backup(const ClientOptions& options);
/// holdfast backup --rotate
Result<int> rotate_backups(ClientOptions options, bool only_if_due, bool as_json);

}  // namespace holdfast::cli
