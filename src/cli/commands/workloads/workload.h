// What the `workload` commands share.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "sealed/provenance/statement.h"
#include "workload/client/release_checks.h"
#include "workload/client/responses.h"
#include "workload/client/workload_file.h"
#include "workload/image/archive.h"

namespace holdfast::cli {

inline constexpr const char* kWorkloadStateDefault = "/var/lib/holdfast-workloads";

void add_workload_approval(CLI::App& group, Session& session);  ///< submit, show, sign, release
void add_workload_status(CLI::App& group, Session& session);    ///< list, stop
void add_workload_logs(CLI::App& group, Session& session);
void add_workload_exec(CLI::App& group, Session& session);
void add_workload_snapshot(CLI::App& group, Session& session);
void add_workload_pack(CLI::App& group, Session& session);
void add_workload_run(CLI::App& group, Session& session);
void add_workload_try(CLI::App& group, Session& session);

/// Shows a release of GET /v1/releases, and asks if the caller's signature counts. Returns the envelope to sign then.
/// Errors: invalid "workload.release.unconfirmed".
Result<std::optional<sealed::Envelope>> review_offer(Client& client, const boost::json::value& offer, bool is_confirmed,
                                                     bool as_json);

/// Prints each status word to standard error, until the rollout is ready, has failed or `time` has passed.
Result<int> await_rollout(Client& client, const std::string& name, std::uint32_t version, std::chrono::seconds time);
/// Gives each instance the containers that its gateway reports, and the state that follows from them. `workload` is
/// from GET /v1/workloads, with its `activity`.
void add_container_states(boost::json::object& workload);
/// What each running machine has of a release: {machine, images, secrets}. `workload` is from GET /v1/workloads.
boost::json::array machines_prepared(const boost::json::value& workload, const std::string& hash);
std::string preparation_text(const boost::json::value& machine);
/// The checks of `holdfast doctor --workload`, as its JSON lists them.
Result<boost::json::array> examine_workload(const ClientOptions& options, const std::string& name,
                                            const std::string& listener);

/// The value of --state; without one, the state folder of `holdfast dev` if `client` uses its folder, or the default.
std::string choose_state_folder(const std::string& given, const ClientOptions& client);

/// Declares --image-limit.
void add_image_limit(CLI::App& command, std::string& limit);
/// Errors: invalid "cli.usage".
Result<std::uint64_t> parse_image_limit(const std::string& limit);
/// The name is part of paths. Errors: invalid "cli.usage".
Result<void> check_workload_name(const std::string& name);

/// Prints the warnings of parse_workload_file.
Result<workload::WorkloadFile> read_workload_file(const std::string& path, const workload::PullOptions& pull = {});
}  // namespace holdfast::cli
