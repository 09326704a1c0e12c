#pragma once

#include <boost/json/fwd.hpp>

#include "workdir/client.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// Returns the body of the response, which comes when the server has copied everything. That can take hours.
Result<std::string> request_backup(const ClientOptions& options, const boost::json::object& body);
/// conflict "handover.backup" unless the working directory's running server has taken and checked a backup.
Result<void> require_checked_backup(const ClientOptions& options);
/// holdfast backup --rotate
Result<int> rotate_backups(ClientOptions options, bool only_if_due, bool as_json);

/// `holdfast backup` without arguments: takes a backup to the place, and waits for it.
Result<int> back_up_to_place(const ClientOptions& options, bool as_json);
/// Asks the directory's running server.
Result<bool> is_recovery_unsettled(const WorkDir& dir);

}  // namespace holdfast::cli
