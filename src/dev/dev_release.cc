#include "dev/dev_release.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/file.h"
#include "base/json_access.h"
#include "dev/dev_modules.h"
#include "workload/client/release_checks.h"
#include "workload/client/responses.h"

namespace holdfast::dev {
namespace {

Result<void> provide_to_gateway(const workload::WorkloadFile& file, const std::string& state) {
  const std::string folder = state + "/workloads/" + file.name;
  std::error_code failed;
  std::filesystem::remove_all(folder + "/inbox", failed);
  for (const std::string& each : {state, folder + "/secrets", folder + "/inbox"}) HF_CHECK(workload::make_folder(each));
  for (const auto& [name, value] : file.secret_values)
    HF_CHECK(write_file(fmt::format("{}/secrets/{}", folder, name), value, 0600));
  for (std::size_t i = 0; i < file.images.size(); ++i) {
    const std::string link = folder + "/inbox/" + file.spec.containers[i].name;
    if (symlink(std::filesystem::absolute(file.images[i].path, failed).c_str(), link.c_str()) != 0)
      return workload::system_failure("create " + link);
  }
  return {};
}

}  // namespace

Result<const agreement::Workload*> find_dev_workload(const agreement::Plan& plan, const std::string& name) {
  const agreement::Workload* const found = plan.find_workload(name);
  if (found && !found->is_kubernetes) return found;
  return fail(Code::invalid, "cli.dev.workload", name,
              "the agreement must have this name under 'workloads', without 'runs-on: kubernetes'. To rename the "
              "workload, change both files and start 'holdfast dev' again");
}

Result<std::uint32_t> release_for_dev(const workload::WorkloadFile& file, const agreement::Plan& plan,
                                      const DevFolder& folder, const ClientOptions& as_trustee,
                                      const std::vector<std::string>& public_values) {
  HF_TRY(Client client, Client::create(as_trustee));
  HF_TRY(const KnownReleases known, known_releases(client, file.name));
  const sealed::ModuleStatement statement = sealed::workload_statement(file.name, known.version + 1, file.spec);
  const bool is_in_force = known.in_force == to_hex(statement.module.view());
  sealed::Envelope envelope;
  if (!is_in_force) {
    HF_CHECK(check_public_values(client, file, public_values, folder.frontend().warn));
    HF_TRY(envelope.payload, sealed::to_json(statement));
    folder.sign(envelope, plan);
    HF_CHECK(client.call("POST", "/v1/workloads", envelope.encode(), workload::json_body_headers()));
  }
  HF_CHECK(provide_to_gateway(file, dev_state_folder(folder.dir())));
  if (!is_in_force) HF_CHECK(show_and_release(file.name, statement.module, envelope, plan, as_trustee));
  const std::uint32_t version = is_in_force ? known.version : statement.version;
  // Each saved file is a release that the developer waits for, and the data is made up.
  HF_TRY(const auto all, workload::parse_response(client.call("GET", "/v1/workloads")));
  HF_TRY(const auto listed, workload::find_listed_workload(all, file.name));
  if (!json_string(listed, "held").empty())
    HF_CHECK(client.call("POST", "/v1/workloads/" + file.name + "/unrehearsed",
                         fmt::format(R"({{"version":{}}})", version), workload::json_body_headers()));
  return version;
}

}  // namespace holdfast::dev
