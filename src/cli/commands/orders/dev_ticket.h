// `ticket ask --approve`, which uses the keys in a folder of `holdfast dev`.
#pragma once

#include <string>

#include "workdir/client.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// The first party of the workload's staff; empty if it has none. Errors: conflict "cli.dev.folder" for another folder.
Result<std::string> dev_staff_party(const WorkDir& dir, const std::string& workload);

/// Approves the ticket that `response` to POST /v1/tickets names, waits for its rights, and prints it with its links.
/// Errors: the server's; unavailable "cli.dev.rights".
Result<int> approve_dev_ticket(const ClientOptions& requester, const std::string& response, bool as_json);

}  // namespace holdfast::cli
