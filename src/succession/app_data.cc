#include "succession/app_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <set>
#include <thread>

#include "agreement/checks/left_behind.h"
#include "base/json_access.h"
#include "base/json_strict.h"
#include "base/plain.h"
#include "ledger/governance/custody.h"
#include "ledger/modules/workloads.h"
#include "sealed/provenance/statement.h"

namespace holdfast::succession {
namespace {

Result<sealed::WorkloadSpec> spec_in(std::string_view envelope_text) {
  HF_TRY(const auto envelope, sealed::Envelope::parse(envelope_text));
  HF_TRY(const auto statement, sealed::parse_statement(envelope.payload));
  return statement.workload.value_or(sealed::WorkloadSpec{});
}

Result<sealed::WorkloadSpec> stored_spec(const SuccessorDir& own, const Hash& statement) {
  HF_TRY(const auto text, own.store->get_blob(document_path(ledger::DocumentKind::statement, statement)));
  return spec_in(text.value_or(""));
}

Result<boost::json::value> parsed_body(const Result<fetch::Response>& response) {
  HF_CHECK(response);
  return parse_shallow_json(response->body).value_or(nullptr);
}

Result<void> note_unsaved(const SuccessorDir& own, const std::string& workload, bool is_planned,
                          std::set<std::string>& out) {
  const ledger::Ledger& ledger = own.log->ledger();
  const auto* release = ledger.release_to_start(workload);
  if (!release) {
    out.insert(fmt::format("Workload '{}' has no release in force, so only its earlier snapshots move.", workload));
    return {};
  }
  HF_TRY(const sealed::WorkloadSpec spec, stored_spec(own, release->statement));
  if (const auto names = spec.unsaved_volumes(); !names.empty()) {
    out.insert(fmt::format("These volumes of workload '{}' do not move, because its release does not save them: {}.",
                           workload, fmt::join(names, ", ")));
  }
  if (!is_planned) {
    if (ledger.mirror() != ledger.plan()->parties[ledger.plan()->find_workload(workload)->party].name)
      out.insert(fmt::format(
          "Workload '{}' has no mirror, so its operator must repeat the erasures since its snapshot.", workload));
    out.insert(
        fmt::format("Workload '{0}' loses what it wrote after the backup's last snapshot. Once your server "
                    "runs, 'holdfast workload snapshot {0} --list' shows whether there is one, and its time.",
                    workload));
    return {};
  }
  for (const auto& [index, instance] : ledger.workloads().instances()) {
    if (instance.workload != workload || instance.stopped_by.empty() || index < ledger.custody().trustee().entry)
      continue;
    out.insert(
        fmt::format("Workload '{}' is stopped on '{}'. What it wrote there after its last snapshot does not move.",
                    workload, instance.machine));
  }
  return {};
}

Result<std::set<std::string>> released_volumes(Client& client, const boost::json::value& workload) {
  std::set<std::string> out;
  const std::string statement = json_text(json_member(workload, "serving"), "statement");
  if (statement.empty()) return out;
  HF_TRY(const auto response, client.call("GET", "/log/statement/" + statement));
  HF_TRY(const sealed::WorkloadSpec spec, spec_in(response.body));
  for (const auto& name : spec.unsaved_volumes()) out.insert(name);
  for (const auto& volume : spec.volumes) out.insert(volume.name);
  return out;
}

Result<void> add_old_volumes(Client& client, const boost::json::value& workload, std::vector<OldVolumes>& out) {
  constexpr std::string_view kVolumePart = "volume/";
  const std::string name = json_text(workload, "workload");
  HF_TRY(std::set<std::string> unmoved, released_volumes(client, workload));
  HF_TRY(const auto listed, parsed_body(client.call("GET", "/v1/workloads/" + name + "/snapshots")));
  std::set<std::string> machines;
  for (const boost::json::value& each : json_items(listed, "snapshots")) {
    if (json_member(each, "handed_over") != true || !machines.insert(json_text(each, "machine")).second) continue;
    OldVolumes moved{name, json_text(each, "machine"), {}, json_number(each, "snapshot")};
    moved.is_restored = json_member(each, "restored") == true;
    for (const boost::json::value& part : json_items(each, "parts")) {
      if (!part.is_string() || !part.get_string().starts_with(kVolumePart)) continue;
      unmoved.erase(moved.names.emplace_back(std::string_view(part.get_string()).substr(kVolumePart.size())));
    }
    if (!moved.names.empty()) out.push_back(std::move(moved));
  }
  if (!unmoved.empty() || machines.empty()) out.push_back({name, "", {unmoved.begin(), unmoved.end()}});
  return {};
}

}  // namespace

Result<boost::json::array> warn_of_data_left_behind(const TakeoverOptions& options, const SuccessorDir& own) {
  std::set<std::string> notes;
  const agreement::PlanPtr before = own.log->ledger().plan();
  for (const agreement::PlanPtr& plan : {before, own.plan}) {
    for (const agreement::LeftBehind& each : agreement::left_behind(*plan)) notes.insert(each.text);
  }
  for (const agreement::Workload& workload : before->workloads) {
    if (workload.snapshots) HF_CHECK(note_unsaved(own, workload.name, options.copy.empty(), notes));
  }
  for (const std::string& note : notes) options.reporter.warn(to_plain(note));
  return boost::json::array(notes.begin(), notes.end());
}

std::map<std::string, sealed::WorkloadSpec> released_specs(const SuccessorDir& own) {
  std::map<std::string, sealed::WorkloadSpec> out;
  for (const agreement::Workload& workload : own.plan->workloads) {
    const auto* release = own.log->ledger().release_to_start(workload.name);
    if (!release) continue;
    if (auto spec = stored_spec(own, release->statement)) out[workload.name] = *std::move(spec);
  }
  return out;
}

Result<std::vector<OldVolumes>> list_old_volumes(const ClientOptions& own_server) {
  HF_TRY(Client client, Client::create(own_server));
  HF_TRY(const auto listed, parsed_body(client.call("GET", "/v1/workloads")));
  std::vector<OldVolumes> out;
  for (const boost::json::value& each : json_items(listed, "workloads")) HF_CHECK(add_old_volumes(client, each, out));
  return out;
}

Result<void> settle_old_volumes(const TakeoverOptions& options, bool deletes, std::vector<OldVolumes>& all) {
  HF_TRY(Client client, Client::create(options.predecessor));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  for (bool waits = true; waits; std::this_thread::sleep_for(std::chrono::milliseconds(waits ? 200 : 0))) {
    waits = false;
    for (OldVolumes& each : all) {
      if (!each.is_restored || each.is_deleted) continue;
      const std::string path = fmt::format("/v1/workloads/{}/snapshots/{}/deletion", each.workload, each.snapshot);
      HF_TRY(const auto state,
             parsed_body(client.call("POST", path, deletes ? R"({"step":"ask"})" : R"({"step":"look"})",
                                     {{"Content-Type", "application/json"}})));
      each.is_deleted = json_member(state, "deleted") == true;
      waits = waits || (deletes && !each.is_deleted && std::chrono::steady_clock::now() < deadline);
    }
  }
  return {};
}

}  // namespace holdfast::succession
