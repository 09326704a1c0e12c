#include "cli/commands/workloads/workload.h"

#include <fmt/format.h>

#include "agreement/syntax/spelling.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/commands/modules/withdrawal.h"
#include "dev/dev_folder.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::cli {

void add_workload(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "workload", "Try, approve and run containers that are confined by the agreement");
  add_workload_try(*group, session);
  add_workload_approval(*group, session);
  add_workload_withdrawal(*group, session);
  add_workload_pack(*group, session);
  add_workload_run(*group, session);
  add_workload_status(*group, session);
  add_workload_logs(*group, session);
  add_workload_exec(*group, session);
  add_workload_snapshot(*group, session);
}

std::string choose_state_folder(const std::string& given, const ClientOptions& client) {
  if (!given.empty()) return given;
  const WorkDir dir(client.dir);
  const std::string own = dev::dev_state_folder(dir);
  return dev::is_dev_folder(dir) && access(own.c_str(), F_OK) == 0 ? own : kWorkloadStateDefault;
}

void add_image_limit(CLI::App& command, std::string& limit) {
  limit = "10GiB";
  command.add_option("--image-limit", limit, "Refuse an image that unpacks to more than this (default: 10GiB)");
}

Result<std::uint64_t> parse_image_limit(const std::string& limit) {
  if (const auto bytes = agreement::parse_bytes(limit)) return *bytes;
  return fail(Code::invalid, "cli.usage", "--image-limit", "expected a size such as 500MiB or 20GiB");
}

Result<void> check_workload_name(const std::string& name) {
  if (sealed::is_release_name(name)) return {};
  return fail(Code::invalid, "cli.usage", to_plain(name),
              "expected a workload's name, as listed in the agreement under 'workloads'");
}

Result<workload::WorkloadFile> read_workload_file(const std::string& path, const workload::PullOptions& pull) {
  HF_CHECK(require_input(path));
  return workload::parse_workload_file(path, print_warning, pull);
}

}  // namespace holdfast::cli
