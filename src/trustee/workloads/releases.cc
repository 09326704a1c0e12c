#include "trustee/workloads/releases.h"

#include "trustee/workloads/requests.h"
#include "trustee/workloads/workloads.h"
#include "workload/manifests/checks.h"

namespace holdfast::trustee {
namespace {

std::string predecessor_name(const sealed::ModuleStatement& release) {
  return "workload-predecessor/" + to_hex(release.module.view()) + "-" + std::to_string(release.version);
}

Result<sealed::ModuleStatement> load_statement(const Trustee::Impl& self, const Hash& hash) {
  HF_TRY(const auto bytes, self.store.get_blob(ledger::document_path(ledger::DocumentKind::statement, hash)));
  HF_TRY(const auto envelope, sealed::Envelope::parse(bytes.value_or("")));
  return sealed::parse_statement(envelope.payload);
}

bool reads_manifests(const agreement::Plan& plan, agreement::PartyIndex party, const std::string& workload) {
  const auto& quorum = plan.release_quorum(workload);
  return plan.parties[party].role != agreement::Role::recipient ||
         (quorum && std::ranges::count(quorum->all, party) > 0) ||
         std::ranges::count(plan.release_seen_by(workload), party) > 0;
}

}  // namespace

Result<void> check_manifests(const agreement::Workload& workload, const sealed::ClusterSpec& spec,
                             const std::string& document) {
  HF_TRY(const auto release, workload::ClusterRelease::parse(document, spec));
  HF_CHECK(workload::check_release(release, workload.name));
  std::map<std::string, std::uint16_t> ports;
  for (const agreement::PublishedPort& each : workload.ports) ports[each.name] = each.port;
  return workload::check_services(release, ports);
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
  out["manifests"] = document;
  out["changes"] = workload::compare_releases(before, release);
  return {};
}

Task<std::string> Workloads::manifests(Caller caller, std::string workload, std::string hash_hex) {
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
      if (statement.cluster() && (is_in_force || was_released))
        return impl_->module_files->get(statement.cluster()->manifests);
    }
    return fail(Code::not_found, "module.unknown", workload,
                "this workload has no such release with manifests, or it was withdrawn");
  };
  co_return co_await await_job(impl_->jobs, load);
}

}  // namespace holdfast::trustee
