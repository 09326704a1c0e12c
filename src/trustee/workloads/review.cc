// What signers and reviewers learn of a release's images. The gateway compares them, and the server stores none of it.
#include "base/json_strict.h"
#include "ledger/modules/workloads.h"
#include "trustee/read/exit.h"
#include "trustee/workloads/releases.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::trustee {
namespace {

Result<ledger::Ledger::SubmittedModule> find_submitted(const Trustee::Impl& self, const std::string& workload,
                                                       const std::string& hash_hex) {
  const Hash hash = Hash::from(from_hex(hash_hex).value_or("")).value_or(Hash{});
  return self.state->ledger([&](const ledger::Ledger& ledger) -> Result<ledger::Ledger::SubmittedModule> {
    const auto found = ledger.submitted_modules().find(hash);
    if (found != ledger.submitted_modules().end() && found->second.module == workload &&
        ledger.plan()->find_workload(workload))
      return found->second;
    return fail(Code::not_found, "module.unknown", "", "this workload has no such release, or it was withdrawn");
  });
}

/// One item for each party and ticket. The names are the operator's own, so it sees them without being an auditor.
Result<boost::json::array> describe_code_reads(const Trustee::Impl& self, const std::vector<std::uint64_t>& entries) {
  struct Reads {
    UnixMillis last = 0;
    std::set<std::string> files;
  };
  std::map<std::pair<std::string, std::optional<std::uint64_t>>, Reads> by_reader;
  for (const std::uint64_t index : entries) {
    const Result<Bytes> record = self.log().record(index);
    // The ledger has an entry before the disk does, and nothing is released until then.
    if (!record && record.error().code == Code::not_found) break;
    HF_CHECK(record);
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(*record));
    const auto& read = std::get<evidence::WorkloadCodeRead>(entry.event);
    Reads& reads = by_reader[{entry.party, read.ticket}];
    reads.last = entry.at;
    reads.files.insert(read.files.begin(), read.files.end());
  }
  boost::json::array out;
  for (const auto& [reader, reads] : by_reader) {
    out.push_back(boost::json::object{{"party", reader.first},
                                      {"ticket", boost::json::value_from(reader.second)},
                                      {"last", to_rfc3339(reads.last)},
                                      {"files", boost::json::value_from(reads.files)}});
  }
  return out;
}

}  // namespace

bool sees_comparisons(const agreement::Plan& plan, agreement::PartyIndex party, const agreement::Workload& workload) {
  return reads_manifests(plan, party, workload.name) ||
         (workload.code && std::ranges::count(workload.code->readers, party) > 0);
}

Task<std::string> Workloads::comparison(Caller caller, std::string workload, std::string hash_hex) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const auto party, impl_->party(*active, caller));
  const agreement::Plan& plan = *active->plan;
  HF_CO_TRY(const auto release, find_submitted(*impl_, workload, hash_hex));
  const agreement::Workload* const declared = plan.find_workload(workload);
  if (!declared)
    co_return fail(Code::not_found, "workload.undeclared", "", "the agreement in force declares no such workload");
  if (!sees_comparisons(plan, party, *declared)) {
    Error error{Code::refused, "caller.role", caller.name,
                "only a release's signers and reviewers see what it changes"};
    record_refusal(caller, error);
    co_return std::unexpected<Error>(std::move(error));
  }
  const auto check = [&] { return impl_->require_unsuspended(caller, "workload"); };
  HF_CO_CHECK(check());
  protocol::ReleaseComparison compared{"images are not compared on Kubernetes"};
  if (!declared->is_kubernetes) {
    const protocol::OutputRequest request{
        .id = "", .pod = "", .container = "", .review = {{to_hex(release.hash.view())}}};
    const Result<Delivered> delivered = co_await fetch_from_gateway(workload, "", request, check);
    if (!delivered && delivered.error().code == Code::refused) co_return std::unexpected<Error>(delivered.error());
    compared.missing = delivered ? delivered->output : "no gateway that could compare them is in contact";
    if (delivered && !delivered->failed) {
      HF_CO_TRY(compared, protocol::decode<protocol::ReleaseComparison>(delivered->output));
    }
  }
  boost::json::value out = boost::json::value_from(compared);
  if (plan.parties[party].role == agreement::Role::operator_ || party == plan.trustee() || plan.is_auditor(party)) {
    const auto entries =
        impl_->state->ledger([&](const ledger::Ledger& ledger) { return ledger.workloads().code_reads(release.hash); });
    const auto describe = [&] { return describe_code_reads(*impl_, entries); };
    HF_CO_TRY(boost::json::array reads, co_await await_job(impl_->jobs, describe));
    out.as_object()["reads"] = std::move(reads);
  }
  co_return boost::json::serialize(out);
}

Task<Disclosure> Workloads::read_code(Caller caller, std::string workload, std::string hash_hex,
                                      std::optional<std::uint64_t> ticket, std::string request) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_CHECK(impl_->party(*active, caller));
  HF_CO_CHECK(impl_->clock.known());
  const auto check = [&] {
    const UnixMillis now = impl_->clock.now();
    Result<void> allowed = impl_->state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.may_read_code(workload, caller.name, ticket, now); });
    if (!allowed) record_refusal(caller, allowed.error());
    return allowed;
  };
  HF_CO_CHECK(check());
  HF_CO_TRY(const auto release, find_submitted(*impl_, workload, hash_hex));
  HF_CO_TRY(const auto selection, protocol::decode<protocol::FileSelection>(request));
  const protocol::OutputRequest wanted{
      .id = "", .pod = "", .container = "", .review = {{to_hex(release.hash.view()), selection}}};
  HF_CO_TRY(const Delivered delivered, co_await fetch_from_gateway(workload, "", wanted, check));
  if (delivered.failed) co_return fail(Code::not_found, "workload.logs.none", delivered.machine, delivered.output);
  HF_CO_TRY(const auto differences, protocol::decode<protocol::FileDifferences>(delivered.output));
  evidence::WorkloadCodeRead read{workload, release.version, release.hash, {}, ticket};
  for (const protocol::FileDifference& each : differences.files) read.files.push_back(each.file);
  Prepared out;
  out.formed.payload = delivered.output;
  out.entry = impl_->entry(*active, caller.name, std::move(read));
  co_return co_await Exit::release(*impl_, out);
}

Task<std::uint64_t> Workloads::skip_rehearsal(Caller caller, std::string workload, std::string request) {
  StrictMembers members(request);
  const std::uint64_t version = members.number("version");
  if (!members.done() || !std::in_range<std::uint32_t>(version)) co_return malformed_workload_request("{version}");
  evidence::Event event = evidence::WorkloadRehearsed{std::move(workload), static_cast<std::uint32_t>(version),
                                                      std::string(evidence::WorkloadRehearsed::kSkipped)};
  co_return co_await append_for_workload(*impl_, std::move(caller), std::move(event));
}

}  // namespace holdfast::trustee
