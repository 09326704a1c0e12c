// Removes the pods and other objects of releases that were withdrawn or replaced.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "workload/cluster/deployer.h"
#include "workload/cluster/jobs.h"
#include "workload/cluster/rollout.h"

namespace holdfast::workload {

namespace json = boost::json;

Result<void> Deployer::remove_withdrawn() {
  AdmissionRecord next = record_;
  for (const auto& each : record_.releases) {
    if (each.first == to_hex(wanted_.view())) continue;  // The gateway's policy tells of this one's withdrawal.
    const Result<std::string> known = setup_.fetch_manifests(each.first);
    if (known) continue;
    if (known.error().slug != "module.unknown") return std::unexpected<Error>(known.error());
    if (!setup_.deploys) {
      awaits_removal_ = true;
      return fail(Code::conflict, "workload.cluster", kubectl_.kubeconfig,
                  "the cluster still runs a withdrawn release; start the deployer, which removes it");
    }
    next.releases.erase(each.first);
  }
  awaits_removal_ = false;
  if (next.releases.size() < record_.releases.size()) {
    HF_CHECK(save(std::move(next)));
    setup_.notify("removing the pods of a withdrawn release");
    may_have_strays_ = true;
    if (stage_ == Stage::pre_hooks) stage_ = Stage::prepare;  // The hooks may have lost their database.
  }
  return may_have_strays_ && setup_.deploys ? remove_strays() : Result<void>();
}

Result<void> Deployer::remove_strays() {
  const auto grace = std::max<std::int64_t>(setup_.stop_grace.count(), 1);
  const auto remove = [&](const std::string& wait) {
    return kubectl_.run({"delete", "pods", record_.stray_selector(), fmt::format("--grace-period={}", grace), wait});
  };
  // A pod on a lost node never disappears, so waiting may fail. The second call also finds a pod that a controller
  // created before admission had the new record.
  static_cast<void>(remove(fmt::format("--timeout={}s", grace + 10)));
  HF_CHECK(remove("--wait=false"));
  HF_CHECK(remove_stray_jobs());
  may_have_strays_ = false;
  return {};
}

/// Such a Job could start no pod, and would keep its CronJob from running again.
Result<void> Deployer::remove_stray_jobs() const {
  HF_CHECK(kubectl_.run({"delete", "jobs", record_.stray_selector() + "," + kTemplateLabel, "--wait=false"}));
  return {};
}

Result<void> Deployer::prune(const std::string& kept_label) const {
  HF_CHECK(kubectl_.run(
      {"delete", pruned_kinds(), fmt::format("--selector={0},{0}!={1}", kReleaseLabel, kept_label), "--wait=false"}));
  return {};
}

Result<void> Deployer::remove_all() {
  HF_TRY(record_, AdmissionRecord::load(kubectl_));
  HF_TRY(const auto claims, existing_claims(kubectl_));
  AdmissionRecord next;
  next.history = record_.history;
  next.predates_history = record_.predates_history;
  next.left_claims = record_.left_claims || !claims.empty();
  HF_CHECK(save(std::move(next)));
  HF_CHECK(remove_strays());
  HF_CHECK(record_jobs());
  return prune("NONE");
}

Result<void> Deployer::end_replaced() {
  HF_CHECK(remove_stray_jobs());
  HF_CHECK(kubectl_.run({"delete", "pods", record_.stray_selector(), "--wait=false"}));
  return {};
}

Result<void> Deployer::forget_replaced() {
  if (record_.releases.size() < 2) return {};
  HF_TRY(AdmissionRecord next, retire_replaced(kubectl_, record_, has_waited(kEarlierJobsWithin)));
  if (next.releases != record_.releases) {
    HF_CHECK(save(next));
    HF_CHECK(end_replaced());
  }
  const auto has_ended = [&](const auto& each) { return each.first != next.ready && each.second.templates.empty(); };
  if (std::erase_if(next.releases, has_ended) == 0) return {};
  HF_TRY(const json::array ending, kubectl_.objects({"get", "pods", record_.stray_selector()}));
  return ending.empty() ? save(std::move(next)) : Result<void>();
}

}  // namespace holdfast::workload
