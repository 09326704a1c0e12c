#pragma once

#include "dev/dev_folder.h"
#include "workdir/client.h"
#include "workload/client/workload_file.h"

namespace holdfast::dev {

/// The workload of this name. Errors: invalid "cli.dev.workload" unless the agreement runs it under runc.
Result<const agreement::Workload*> find_dev_workload(const agreement::Plan& plan, const std::string& name);

/// Provides the images and secrets to the gateway, and releases `file` in the name of all parties unless it is in
/// force. Returns the release's version, which `dev` counts by itself. Errors: those of check_public_values; the
/// server's.
Result<std::uint32_t> release_for_dev(const workload::WorkloadFile& file, const agreement::Plan& plan,
                                      const DevFolder& folder, const ClientOptions& as_trustee,
                                      const std::vector<std::string>& public_values);

}  // namespace holdfast::dev
