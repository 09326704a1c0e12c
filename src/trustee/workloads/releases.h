// The manifests of releases for Kubernetes clusters. They are stored encrypted, as the files of sealed modules are.
#pragma once

#include <boost/json/object.hpp>

#include "sealed/provenance/statement.h"
#include "trustee/impl.h"

namespace holdfast::trustee {

/// True for every party except a recipient that need not sign or see the workload's releases.
bool reads_manifests(const agreement::Plan& plan, agreement::PartyIndex party, const std::string& workload);

/// The same, and the parties under the workload's `code`.
bool sees_comparisons(const agreement::Plan& plan, agreement::PartyIndex party, const agreement::Workload& workload);

/// Checks a release against an agreement. With snapshots, it must say how each volume is saved. Errors: refused
/// "workload.undeclared"; invalid "module.statement.other", "workload.manifest", "workload.spec.malformed".
Result<void> check_submission(const agreement::Plan& plan, const sealed::ModuleStatement& statement, bool has_settings,
                              const std::string& manifests);

/// What will not work as the manifests say. It is empty unless `party` may read manifests, because it quotes them.
Result<std::vector<std::string>> manifest_warnings(const Trustee::Impl& self, const agreement::Plan& plan,
                                                   agreement::PartyIndex party,
                                                   const sealed::ModuleStatement& statement,
                                                   const std::string& document);

/// Records which statement was in force before `release`, so that their differences can be shown later.
storage::Blob predecessor_blob(const sealed::ModuleStatement& release, const std::optional<Hash>& statement);

/// Adds `manifests`, `changes`, `warnings` and `compared_with` to `out`, if the release has manifests and `party` may
/// read them.
Result<void> describe_manifests(const Trustee::Impl& self, const agreement::Plan& plan, agreement::PartyIndex party,
                                const sealed::ModuleStatement& statement, boost::json::object& out);

/// The statement that was last released under this name, also if it was withdrawn since.
std::optional<Hash> last_released_statement(const Trustee::Impl& self, const std::string& name);

/// For a signer of a release under runc: adds its settings to `out["envelope"]`, and those of the release in force.
Result<void> describe_settings(const Trustee::Impl& self, const agreement::Plan& plan, agreement::PartyIndex party,
                               const sealed::ModuleStatement& statement, boost::json::object& out);

}  // namespace holdfast::trustee
