#pragma once

#include "cli/commands/workloads/workload.h"

namespace holdfast::cli {

/// Refuses a release that would publish an evident secret, unless `allowed` names its place. It only warns about a
/// value that a recent statement of the workload has published. Errors: invalid "workload.secret.public"; the client's.
Result<void> check_public_values(Client& client, const workload::WorkloadFile& file,
                                 const std::vector<std::string>& allowed);

}  // namespace holdfast::cli
