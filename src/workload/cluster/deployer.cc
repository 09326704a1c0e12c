#include "workload/cluster/deployer.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/cluster/rollout.h"
#include "workload/cluster/routes.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

/// A StatefulSet has no deadline of its own. A rollout that completes later still becomes ready.
constexpr auto kRolloutWithin = 15min;
constexpr auto kSlowStep = 3s;

}  // namespace

void Deployer::set_status(std::string_view word) {
  if (std::exchange(status_, word) == word) return;
  setup_.notify(fmt::format("rollout: {}{}", word,
                            word == "failed" ? "; the earlier pods stay, and 'holdfast workload logs' shows why" : ""));
}

Result<void> Deployer::save(AdmissionRecord next) {
  HF_CHECK(next.save(kubectl_));
  // Under the old policy, controllers would recreate withdrawn pods and fail to create new ones.
  if (next.revision() != record_.revision() && !next.await_enforced(kubectl_))
    setup_.notify("the cluster does not enforce the new admission policy yet; check it with 'holdfast doctor'");
  record_ = std::move(next);
  return {};
}

Result<void> Deployer::recover() {
  HF_TRY(record_, AdmissionRecord::load(kubectl_));
  return remove_withdrawn();
}

Result<void> Deployer::remove_withdrawn() {
  AdmissionRecord next = record_;
  for (const auto& each : record_.releases) {
    if (each.first == to_hex(wanted_.view())) continue;  // The gateway's policy tells of this one's withdrawal.
    const Result<std::string> known = setup_.fetch_manifests(each.first);
    if (known) continue;
    if (known.error().slug != "module.unknown") return tl::unexpected<Error>(known.error());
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

Result<void> Deployer::prune(const std::string& kept_label) const {
  HF_CHECK(kubectl_.run(
      {"delete", pruned_kinds(), fmt::format("--selector={0},{0}!={1}", kReleaseLabel, kept_label), "--wait=false"}));
  return {};
}

Result<void> Deployer::remove_all() {
  HF_TRY(record_, AdmissionRecord::load(kubectl_));
  HF_CHECK(save({}));
  HF_CHECK(remove_strays());
  return prune("NONE");
}

Result<void> Deployer::deploy(const sealed::WorkloadSpec& spec) {
  const std::string hash = to_hex(wanted_.view());
  HF_TRY(const std::string document, setup_.fetch_manifests(hash));
  HF_TRY(const auto release,
         or_status("refused", ClusterRelease::parse(document, spec.cluster.value_or(sealed::ClusterSpec{}))));
  HF_CHECK(or_status("refused", check_release(release, kubectl_.workload)));
  HF_CHECK(or_status("refused", check_saved_claims(release.objects, spec.volumes)));
  const Result<void> has_images = registry_.require(release.images);
  if (!has_images && registry_.has_new_archives()) return {};
  HF_CHECK(or_status("missing-image", has_images));
  const auto notify_once = [this](const std::string& text) {
    if (secret_notices_.insert(text).second) setup_.notify(text);
  };
  HF_TRY(json::array secrets,
         or_status("missing-secret", load_secrets(release, setup_.secrets_folder, kubectl_, notify_once)));
  const ConfinedRelease whole = confine_release(release, kubectl_.workload, wanted_);
  const auto confined = std::make_shared<const ConfinedRelease>(limit_release(whole, limits_));
  if (Result<void> tried = try_release(kubectl_, *confined); !tried) {
    HF_CHECK(kubectl_.run({"get", "--raw=/readyz"}));  // An API server that is down has refused nothing.
    return or_status("refused", std::move(tried));
  }

  // Nothing has changed up to here.
  for (json::value& each : secrets) object_at(each, "metadata.labels")[kReleaseLabel] = label_value(wanted_);
  HF_CHECK(or_status("missing-secret", apply_secrets(kubectl_, secrets)));
  AdmissionRecord next = record_;
  next.releases[hash] = {confined->images, confined->templates};
  if (next.ready != hash || limits_.is_held) next.ready.clear();
  HF_CHECK(save(next));
  if (limits_.is_restoring) HF_CHECK(create_claims(kubectl_, whole));
  HF_TRY(const json::array applied, or_status("failed", apply_release(kubectl_, *confined)));
  // A port that gets another Service keeps the old one until the rollout has succeeded.
  services_ = service_addresses(applied, release);
  next.services.insert(services_.begin(), services_.end());
  // So do the routes, unless the old ones lead nowhere.
  routes_ = resolve_routes(applied, release);
  if (record_.services.empty() || has_dropped_port(applied, next.routes)) next.routes = routes_;
  if (next.services != record_.services || next.routes != record_.routes) HF_CHECK(save(std::move(next)));
  applied_ = confined;
  applied_at_ = std::chrono::steady_clock::now();
  if (status_ != "failed") set_status("rolling-out");
  return {};
}

/// The status never returns to an earlier word, so that a workload cannot spell data with it.
Result<void> Deployer::follow_rollout() {
  const std::string hash = to_hex(wanted_.view());
  if (record_.ready != hash) {
    HF_TRY(const Progress progress, rollout_progress(kubectl_, *applied_));
    if (progress != Progress::done) {
      if (progress == Progress::failed || std::chrono::steady_clock::now() > applied_at_ + kRolloutWithin)
        set_status("failed");
      return {};
    }
  }
  const bool is_rerouted = record_.services != services_ || record_.routes != routes_;
  if (record_.ready != hash || is_rerouted) {
    // A second gateway must learn of new Services before the old ones are pruned.
    if (is_rerouted) prune_at_ = std::chrono::steady_clock::now() + 2 * kSlowStep;
    AdmissionRecord next{{{hash, record_.releases[hash]}}, hash, services_, {}, routes_};
    for (const auto& replaced : record_.releases) next.releases.try_emplace(replaced.first);
    return save(std::move(next));
  }
  if (std::chrono::steady_clock::now() < prune_at_) return {};
  HF_CHECK(prune(label_value(wanted_)));
  HF_CHECK(remove_stray_jobs());
  HF_CHECK(kubectl_.run({"delete", "pods", record_.stray_selector(), "--wait=false"}));
  set_status("ready");
  return {};
}

Result<void> Deployer::forget_replaced() {
  if (record_.releases.size() < 2) return {};
  HF_TRY(const json::array ending, kubectl_.objects({"get", "pods", record_.stray_selector()}));
  if (!ending.empty()) return {};
  return save(
      {{{record_.ready, record_.releases[record_.ready]}}, record_.ready, record_.services, {}, record_.routes});
}

/// Such a Job could start no pod, and would keep its CronJob from running again.
Result<void> Deployer::remove_stray_jobs() const {
  HF_CHECK(kubectl_.run({"delete", "jobs", record_.stray_selector() + "," + kTemplateLabel, "--wait=false"}));
  return {};
}

std::chrono::seconds Deployer::step(const sealed::WorkloadSpec& spec, const RunLimits& limits) {
  std::set<std::string> errors;
  const auto report = [&](const Result<void>& result) {
    if (result) return;
    const std::string key = std::string(result.error().slug) + result.error().where;
    if (errors.insert(key).second && !last_errors_.contains(key)) setup_.notify(result.error().text());
  };
  if (const Hash hash = spec.hash(kubectl_.workload); wanted_ != hash || limits_ != limits) {
    wanted_ = hash;
    limits_ = limits;
    applied_ = nullptr;
    status_ = "pending";
    last_errors_.clear();
    secret_notices_.clear();
  }
  if (setup_.deploys) {
    const Result<std::string> imported = registry_.advance();
    if (!imported || !imported->empty()) setup_.notify(imported ? "imported " + *imported : imported.error().text());
    report(remove_withdrawn());
    // The rollout of a held release would succeed without its pods, and prune its Jobs.
    if (!applied_ || !limits_.is_held)
      report(status_ == "ready" ? forget_replaced() : applied_ ? follow_rollout() : deploy(spec));
    report(renewal_.step(kubectl_, setup_.secrets_folder, applied_.get(), setup_.notify,
                         std::chrono::steady_clock::now()));
  } else {
    report(recover());
  }
  last_errors_ = std::move(errors);
  return !last_errors_.empty() || !setup_.deploys || status_ == "failed" ? kSlowStep : 1s;
}

}  // namespace holdfast::workload
