#include "trustee/workloads/releases.h"

#include <fmt/format.h>

#include <set>

#include "base/json_access.h"
#include "base/near.h"
#include "base/plain.h"
#include "ledger/modules/workloads.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/workloads.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/immutable.h"
#include "workload/manifests/job_history.h"
#include "workload/manifests/services.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kReleasesComparedMax = 5, kManifestWarningsMax = 100;

std::string predecessor_name(const sealed::ModuleStatement& release) {
  return "workload-predecessor/" + to_hex(release.module.view()) + "-" + std::to_string(release.version);
}

Result<sealed::ModuleStatement> load_statement(const Trustee::Impl& self, const Hash& hash) {
  HF_TRY(const auto bytes, self.store.get_blob(ledger::document_path(ledger::DocumentKind::statement, hash)));
  HF_TRY(const auto envelope, sealed::Envelope::parse(bytes.value_or("")));
  return sealed::parse_statement(envelope.payload);
}

std::vector<workload::AgreedPort> agreed_ports(const agreement::Workload& workload) {
  std::vector<workload::AgreedPort> out;
  for (const agreement::PublishedPort& each : workload.ports) {
    out.push_back({each.name, each.port});
    if (each.https) out.back().https_hosts = each.https->hosts;
  }
  return out;
}

/// The newest comes first. A damaged one ends the list, because it must not prevent the release that replaces it.
std::vector<workload::EarlierRelease> earlier_releases(const Trustee::Impl& self, const std::string& name) {
  const bool is_withdrawn =
      self.state->ledger([&](const ledger::Ledger& ledger) { return !ledger.released_module(name); });
  std::vector<workload::EarlierRelease> out;
  const auto add = [&](const Hash& hash) -> Result<std::optional<Hash>> {
    HF_TRY(const auto statement, load_statement(self, hash));
    if (!statement.cluster()) return std::optional<Hash>();
    HF_TRY(const Bytes document, self.module_files->get(statement.cluster()->manifests));
    HF_TRY(const auto release, workload::ClusterRelease::parse(document, *statement.cluster()));
    out.emplace_back().version = statement.version;
    for (const boost::json::value& each : release.objects) {
      // A withdrawal deletes everything except claims.
      if (!is_withdrawn || json_string(each, "kind") == "PersistentVolumeClaim") out.back().objects.push_back(each);
    }
    HF_TRY(const auto predecessor, self.store.get_blob(predecessor_name(statement)));
    return Hash::from(predecessor.value_or(""));
  };
  std::optional<Hash> next = last_released_statement(self, name);
  while (next && out.size() < kReleasesComparedMax) next = add(*next).value_or(std::nullopt);
  return out;
}

Result<void> check_manifests(const agreement::Workload& workload, const sealed::ClusterSpec& spec,
                             const std::string& document) {
  HF_TRY(const auto release, workload::ClusterRelease::parse(document, spec));
  HF_CHECK(workload::check_release(release, workload.name));
  return workload::check_services(release, agreed_ports(workload));
}

Result<void> check_volumes_listed(const agreement::Workload& workload, const sealed::WorkloadSpec& spec,
                                  const std::string& manifests) {
  if (!workload.snapshots) return {};
  std::set<std::string> unlisted;
  if (spec.cluster) {
    HF_TRY(const auto release, workload::ClusterRelease::parse(manifests, *spec.cluster));
    unlisted = workload::claim_names(release.objects);
  }
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& [path, name] : each.volumes) unlisted.insert(name);
  }
  for (const sealed::VolumeSpec& each : spec.volumes) unlisted.erase(each.name);
  if (unlisted.empty()) return {};
  return fail(
      Code::invalid, "workload.spec.malformed", "volumes",
      to_plain(fmt::format("no snapshot would have these volumes: {}. Under the workload file's top-level 'volumes', "
                           "give each 'files', 'postgresql', 'mysql', a 'save' command, or 'none'",
                           fmt::join(unlisted, ", "))));
}

}  // namespace

bool reads_manifests(const agreement::Plan& plan, agreement::PartyIndex party, const std::string& workload) {
  const auto& quorum = plan.release_quorum(workload);
  return plan.parties[party].role != agreement::Role::recipient ||
         (quorum && std::ranges::count(quorum->all, party) > 0) ||
         std::ranges::count(plan.release_seen_by(workload), party) > 0;
}

Result<void> check_submission(const agreement::Plan& plan, const sealed::ModuleStatement& statement, bool has_settings,
                              const std::string& manifests) {
  if (!statement.workload) {
    return fail(Code::invalid, "module.statement.other", statement.name,
                "the statement is about a sealed module; submit it with 'holdfast module submit'");
  }
  const sealed::WorkloadSpec& spec = *statement.workload;
  const agreement::Workload* const declared = plan.find_workload(statement.name);
  if (!declared) {
    std::vector<std::string_view> known;
    known.reserve(plan.workloads.size());
    for (const agreement::Workload& each : plan.workloads) known.emplace_back(each.name);
    return fail(Code::refused, "workload.undeclared", statement.name,
                "the agreement declares no such workload under 'workloads'" + did_you_mean(statement.name, known));
  }
  if (spec.settings && !has_settings) {
    return fail(Code::invalid, "sealed.envelope.malformed", "settings",
                "the envelope lacks the settings that its statement names; submit it with 'holdfast workload submit'");
  }
  for (const agreement::PublishedPort& port : declared->ports) HF_CHECK(sealed::check_port_is_served(spec, port.name));
  HF_CHECK(check_volumes_listed(*declared, spec, manifests));
  if (!spec.cluster) return {};
  HF_CHECK(ledger::check_runtime(*declared, true));
  return check_manifests(*declared, *spec.cluster, manifests);
}

Result<std::vector<std::string>> manifest_warnings(const Trustee::Impl& self, const agreement::Plan& plan,
                                                   agreement::PartyIndex party,
                                                   const sealed::ModuleStatement& statement,
                                                   const std::string& document) {
  std::vector<std::string> out;
  const agreement::Workload* const declared = plan.find_workload(statement.name);
  if (!declared || !statement.cluster() || !reads_manifests(plan, party, statement.name)) return out;
  HF_TRY(const auto release, workload::ClusterRelease::parse(document, *statement.cluster()));
  HF_TRY(const auto was_released, self.store.get_blob(predecessor_name(statement)));
  if (!was_released) out = workload::immutable_field_warnings(release.objects, earlier_releases(self, statement.name));
  std::ranges::move(workload::routing_warnings(release, agreed_ports(*declared)), std::back_inserter(out));
  if (const std::size_t count = out.size(); count > kManifestWarningsMax) {
    out.resize(kManifestWarningsMax);
    out.push_back(counted(count - kManifestWarningsMax, "more warning is not listed", "more warnings are not listed"));
  }
  for (std::string& each : out) each = to_plain(each);
  return out;
}

storage::Blob predecessor_blob(const sealed::ModuleStatement& release, const std::optional<Hash>& statement) {
  return {predecessor_name(release), Bytes(statement ? statement->view() : "none")};
}

std::optional<Hash> last_released_statement(const Trustee::Impl& self, const std::string& name) {
  return self.state->ledger([&](const ledger::Ledger& ledger) -> std::optional<Hash> {
    const auto found = ledger.module_releases().find(name);
    if (found == ledger.module_releases().end() || found->second.version == 0) return std::nullopt;
    return found->second.statement;
  });
}

Result<void> describe_manifests(const Trustee::Impl& self, const agreement::Plan& plan, agreement::PartyIndex party,
                                const sealed::ModuleStatement& statement, boost::json::object& out) {
  const sealed::ClusterSpec* const spec = statement.cluster();
  if (!spec || !reads_manifests(plan, party, statement.name)) return {};
  HF_TRY(const Bytes document, self.module_files->get(spec->manifests));
  HF_TRY(const auto release, workload::ClusterRelease::parse(document, *spec));
  HF_TRY(const auto recorded, self.store.get_blob(predecessor_name(statement)));
  workload::ClusterRelease before;
  if (const auto earlier = recorded ? Hash::from(*recorded) : last_released_statement(self, statement.name)) {
    HF_TRY(const auto previous, load_statement(self, *earlier));
    if (const sealed::ClusterSpec* const old = previous.cluster()) {
      HF_TRY(const Bytes old_document, self.module_files->get(old->manifests));
      HF_TRY(before, workload::ClusterRelease::parse(old_document, *old));
      out["compared_with"] = previous.version;
    }
  }
  HF_TRY(const auto warnings, manifest_warnings(self, plan, party, statement, document));
  out["warnings"] = boost::json::value_from(warnings);
  out["manifests"] = document;
  out["jobs"] = workload::forecast_jobs(before, release);
  out["changes"] = workload::compare_releases(before, release);
  return {};
}

Result<void> describe_settings(const Trustee::Impl& self, const agreement::Plan& plan, agreement::PartyIndex party,
                               const sealed::ModuleStatement& statement, boost::json::object& out) {
  if (!statement.workload || !reads_manifests(plan, party, statement.name)) return {};
  if (const auto& settings = statement.workload->settings) {
    HF_TRY(out["envelope"].as_object()["settings"], self.module_files->get(*settings));
  }
  // A damaged release must not prevent the one that replaces it.
  const std::optional<Hash> last = last_released_statement(self, statement.name);
  const auto before =
      last ? load_statement(self, *last).value_or(sealed::ModuleStatement()) : sealed::ModuleStatement();
  if (!before.workload || !before.workload->settings) return {};
  if (const auto document = self.module_files->get(*before.workload->settings)) out["settings_in_force"] = *document;
  return {};
}

Task<std::string> Workloads::manifests(Caller caller, std::string workload, std::string hash_hex, bool is_proposed) {
  const auto load = [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(own_workload(*active->plan, caller, workload));
    const Hash hash = Hash::from(from_hex(hash_hex).value_or("")).value_or(Hash{});
    bool is_in_force = false;
    const auto submitted = impl_->state->ledger([&](const ledger::Ledger& ledger) -> std::optional<Hash> {
      const auto* const release = ledger.released_module(workload);
      is_in_force = release && release->hash == hash;
      const auto found = ledger.submitted_modules().find(hash);
      if (found == ledger.submitted_modules().end() || found->second.module != workload) return std::nullopt;
      return found->second.statement;
    });
    if (submitted) {
      HF_TRY(const auto statement, load_statement(*impl_, *submitted));
      // Submitting withdrawn manifests again must not keep their pods admitted.
      HF_TRY(const auto was_released, impl_->store.get_blob(predecessor_name(statement)));
      if (statement.workload && statement.workload->settings)
        return impl_->module_files->get(*statement.workload->settings);
      if (statement.cluster() && (is_in_force || was_released || is_proposed))
        return impl_->module_files->get(statement.cluster()->manifests);
    }
    return fail(Code::not_found, "module.unknown", workload,
                "this workload has no such release with manifests, or it was withdrawn");
  };
  co_return co_await await_job(impl_->jobs, load);
}

}  // namespace holdfast::trustee
