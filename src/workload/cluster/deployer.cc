#include "workload/cluster/deployer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/cluster/jobs.h"
#include "workload/cluster/rollout.h"
#include "workload/cluster/routes.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

/// A StatefulSet has no deadline of its own. A rollout that completes later still becomes ready.
constexpr auto kRolloutWithin = 15min;
constexpr auto kSlowStep = 3s;
/// Hooks wait only this long for pods, because some charts' pods become ready only after their hooks.
constexpr auto kHooksAwaitPods = 2min;
constexpr auto kInstallHooksAwaitApp = 15s;

Hash release_hash(const std::string& hex) { return Hash::from(from_hex(hex).value_or("")).value_or(Hash{}); }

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

Result<void> Deployer::save_history(JobHistory history) {
  if (history == record_.history) return {};
  AdmissionRecord next = record_;
  next.history = std::move(history);
  return save(std::move(next));
}

Result<json::array> Deployer::record_jobs() {
  HF_TRY(json::array jobs, released_jobs(kubectl_));
  HF_CHECK(save_history(with_successes(record_.history, jobs)));
  return jobs;
}

/// The deployer has no statement of an earlier release, so it relies on the server, and on admission.
Result<ClusterRelease> Deployer::fetch_admitted(const std::string& hash) const {
  HF_TRY(const std::string document, setup_.fetch_manifests(hash));
  boost::system::error_code ignored;
  const json::value parsed = json::parse(document, ignored);
  ClusterRelease listed;
  for (const auto& each : json_object(parsed, "images"))
    listed.images[each.key()] = sealed::parse_image_digest(json_string(each.value())).value_or(Hash{});
  HF_TRY(ClusterRelease out, ClusterRelease::parse(document, listed.spec(document)));
  HF_CHECK(check_release(out, kubectl_.workload));
  HF_CHECK(registry_.supply_own(out.images));
  return out;
}

Result<void> Deployer::recover() {
  HF_TRY(record_, AdmissionRecord::load(kubectl_));
  return remove_withdrawn();
}

/// Jobs without a history are known by their template labels, which differ between releases.
Result<void> Deployer::adopt_earlier_jobs(AdmissionRecord& next, const json::array& jobs) const {
  std::set<std::string> finished = next.history.marks;
  finished.insert(limits_.finished_jobs.begin(), limits_.finished_jobs.end());
  next.history.adopt(separate_hooks(whole_).objects, finished);
  HF_TRY(const json::array serving, kubectl_.objects({"get", "deployments,statefulsets"}));
  for (const auto& each : record_.releases) {
    HF_TRY(const ClusterRelease release, fetch_admitted(each.first));
    const Hash hash = release_hash(each.first);
    const std::string label = label_value(hash);
    next.history.adopt(confine_release(release, kubectl_.workload, hash).objects, finished);
    const auto is_own = [&](const json::value& object) { return label_of(object, kReleaseLabel) == label; };
    const auto is_replaced = [&](const json::value& object) {
      return !is_own(object) && find_same_object(release.objects, object) != nullptr;
    };
    if (record_.ready.empty() && std::ranges::none_of(serving, is_replaced)) next.applied = each.first;
    if (each.first != record_.ready && std::ranges::none_of(jobs, is_own)) continue;
    for (const HookPhase phase : {HookPhase::pre, HookPhase::post}) next.history.finish(label, phase, {});
  }
  return {};
}

/// Makes the history describe the data that the cluster has now.
Result<void> Deployer::update_history(AdmissionRecord& next) const {
  const bool predates_history = std::exchange(next.predates_history, false);
  const bool left_claims = std::exchange(next.left_claims, false);
  if (limits_.is_restoring && !limits_.finished_jobs.empty()) {
    // The results of these Jobs were in other volumes.
    HF_CHECK(kubectl_.run({"delete", "jobs", "--selector", kReleaseLabel, "--timeout=20s"}));
    next.applied.clear();
    next.history.marks = limits_.finished_jobs;
    next.history.forget_failure(label_value(wanted_));
    next.history.adopt(whole_.objects, limits_.finished_jobs);
    return {};
  }
  HF_TRY(const json::array jobs, released_jobs(kubectl_));
  next.history = with_successes(next.history, jobs);
  if (predates_history) HF_CHECK(adopt_earlier_jobs(next, jobs));
  if (next.history.has_begun() && !left_claims) return {};
  HF_TRY(const auto claims, existing_claims(kubectl_));
  if (claims.empty()) {
    if (!claims_of(whole_.objects).empty()) next.history = {};
  } else if (!next.history.has_begun()) {
    setup_.notify("the cluster already has claims, so this release is an upgrade, and its install hooks do not run");
    next.history.assume_installed();
    next.history.adopt(separate_hooks(whole_).objects, limits_.finished_jobs);
  }
  return {};
}

Result<json::array> Deployer::wanted_secrets() {
  const auto notify_once = [this](const std::string& text) {
    if (secret_notices_.insert(text).second) setup_.notify(text);
  };
  return load_secrets(release_, label_value(wanted_), setup_.secrets_folder, kubectl_, notify_once);
}

Result<void> Deployer::prepare(const sealed::WorkloadSpec& spec) {
  const std::string hash = to_hex(wanted_.view());
  HF_TRY(const std::string document, setup_.fetch_manifests(hash));
  HF_TRY(auto release,
         or_status("refused", ClusterRelease::parse(document, spec.cluster.value_or(sealed::ClusterSpec{}))));
  HF_CHECK(or_status("refused", check_release(release, kubectl_.workload)));
  HF_CHECK(or_status("refused", check_saved_claims(release.objects, spec.volumes)));
  HF_CHECK(or_status("missing-image", registry_.supply_own(release.images)));
  const Result<void> has_images = registry_.require(release.images);
  if (!has_images && registry_.has_new_archives()) return {};
  HF_CHECK(or_status("missing-image", has_images));
  release_ = release;
  HF_TRY(const json::array services, kubectl_.objects({"get", "services"}));
  keep_headless(release_, services);
  HF_TRY(const json::array secrets, or_status("missing-secret", wanted_secrets()));
  whole_ = confine_release(release_, kubectl_.workload, wanted_);
  if (Result<void> tried = try_release(kubectl_, whole_); !tried) {
    HF_CHECK(kubectl_.run({"get", "--raw=/readyz"}));  // An API server that is down has refused nothing.
    return or_status("refused", std::move(tried));
  }
  HF_CHECK(or_status("missing-secret", apply_secrets(kubectl_, secrets, true)));

  // Nothing has changed up to here.
  awaits_snapshot_ = !may_change_ && !limits_.is_restoring && record_.applied != hash;
  if (awaits_snapshot_) return {};
  AdmissionRecord next = record_;
  HF_CHECK(update_history(next));
  next.history.begin(label_value(wanted_));
  next.releases[hash] = {whole_.images, whole_.templates};
  next.is_held = next.is_held || limits_.is_held;
  if (next.ready != hash || limits_.is_held) next.ready.clear();
  HF_CHECK(save(std::move(next)));
  const json::array hooks = record_.history.hooks(whole_.objects, HookPhase::pre);
  const bool keeps_earlier = !hooks.empty() && record_.releases.contains(record_.applied);
  awaits_pods_ = false;
  if (keeps_earlier) {
    HF_CHECK(keep_earlier_release());
  } else if (!hooks.empty() && !limits_.is_held) {
    HF_CHECK(start_hook_environment(hooks));
  }
  applied_at_ = std::chrono::steady_clock::now();
  stage_ = limits_.is_held && !keeps_earlier ? Stage::apply : Stage::pre_hooks;
  return {};
}

/// Until the pre-upgrade hooks have succeeded, a handover stops and restarts the earlier release.
Result<void> Deployer::keep_earlier_release() {
  HF_TRY(const ClusterRelease release, fetch_admitted(record_.applied));
  ConfinedRelease earlier = limit_release(
      separate_hooks(confine_release(release, kubectl_.workload, release_hash(record_.applied))), limits_);
  for (json::value& each : std::exchange(earlier.objects, json::array()))
    (is_job(each) ? earlier.transient : earlier.objects).push_back(std::move(each));
  earlier.transient.insert(earlier.transient.end(), whole_.objects.begin(), whole_.objects.end());
  awaits_pods_ = record_.is_held;
  if (record_.is_held) {
    HF_CHECK(apply_objects(kubectl_, earlier.objects));
    AdmissionRecord next = record_;
    next.is_held = limits_.is_held;
    HF_CHECK(save(std::move(next)));
  }
  applied_ = std::make_shared<const ConfinedRelease>(std::move(earlier));
  return {};
}

/// A release that is refused or waits must not hold up a handover, or its cancellation.
Result<void> Deployer::limit_earlier_release() {
  if (applied_ || limits_.is_restoring || !record_.releases.contains(record_.applied) ||
      !(limits_.is_held || record_.is_held))
    return {};
  AdmissionRecord next = record_;
  next.is_held = true;
  HF_CHECK(save(std::move(next)));
  return keep_earlier_release();
}

/// After a withdrawal or a restore, no earlier release provides the database that a migration needs.
Result<void> Deployer::start_hook_environment(const json::array& hooks) {
  ConfinedRelease started{{}, whole_.images, whole_.templates, whole_.objects};
  if (record_.history.is_upgrade(label_value(wanted_))) {
    AdmissionRecord closed = record_;
    closed.services.clear();
    closed.routes.clear();
    HF_CHECK(save(std::move(closed)));
    started.objects = hook_environment(separate_hooks(whole_).objects, hooks);
    HF_TRY(const json::array secrets, wanted_secrets());
    HF_CHECK(apply_secrets(kubectl_, secrets));
    HF_CHECK(apply_release(kubectl_, started));
    awaits_pods_ = true;
  }
  applied_ = std::make_shared<const ConfinedRelease>(std::move(started));
  return {};
}

Result<bool> Deployer::run_hooks(HookPhase phase) {
  const std::string label = label_value(wanted_);
  if (record_.history.has_finished(label, phase)) return true;
  HF_TRY(const json::array jobs, record_jobs());
  HF_TRY(const bool must_wait, awaits_earlier_hooks(kubectl_, label, record_, jobs, has_waited(kEarlierJobsWithin)));
  if (must_wait) {
    return fail(Code::conflict, "workload.cluster", kubectl_.workload,
                "a hook of an earlier release still runs; wait for it, or withdraw that release to end it");
  }
  JobHistory history = record_.history;
  const json::array hooks = history.hooks(whole_.objects, phase);
  const HookRun run{kubectl_, whole_, [this] { return wanted_secrets(); }, hooks, history};
  HF_TRY(const Progress progress, history.has_failed(label) ? Result<Progress>(Progress::failed) : run.advance(jobs));
  if (progress == Progress::running) return false;
  if (progress == Progress::failed) {
    history.record_failure(label);
    HF_CHECK(save_history(history));
    HF_CHECK(run.clean_up());
    set_status("failed");
    return false;
  }
  HF_CHECK(run.clean_up());
  history.finish(label, phase, whole_.objects);
  HF_CHECK(save_history(history));
  return true;
}

Result<void> Deployer::run_pre_hooks() {
  if (awaits_pods_ && !has_waited(kHooksAwaitPods)) {
    HF_TRY(const Progress progress, rollout_progress(kubectl_, *applied_));
    if (progress == Progress::running) return {};
  }
  awaits_pods_ = false;
  HF_TRY(const bool has_succeeded, run_hooks(HookPhase::pre));
  if (has_succeeded) stage_ = Stage::apply;
  return {};
}

Result<void> Deployer::apply_wanted() {
  const std::string label = label_value(wanted_);
  HF_TRY(const json::array secrets, wanted_secrets());
  HF_CHECK(apply_secrets(kubectl_, secrets));
  if (limits_.is_restoring) HF_CHECK(create_claims(kubectl_, whole_));
  HF_TRY(const json::array jobs, record_jobs());
  HF_TRY(ConfinedRelease confined,
         settle_jobs(kubectl_, limit_release(separate_hooks(whole_), limits_), record_, jobs));
  HF_TRY(const json::array applied, or_status("failed", apply_release(kubectl_, confined)));
  AdmissionRecord next = record_;
  if (next.history.hooks(whole_.objects, HookPhase::pre).empty()) next.applied = to_hex(wanted_.view());
  next.is_held = limits_.is_held;
  next.history.keep_only(label, whole_.objects);
  services_ = service_addresses(applied, release_);
  routes_ = resolve_routes(applied, release_);
  // Users must not write data that an install hook would wipe, or reach code whose migration is due.
  if (next.history.is_installed() && next.applied == to_hex(wanted_.view())) {
    // A port that gets another Service keeps the old one until the rollout has succeeded.
    next.services.insert(services_.begin(), services_.end());
    // So do the routes, unless the old ones lead nowhere.
    if (record_.services.empty() || has_dropped_port(applied, next.routes)) next.routes = routes_;
  }
  HF_CHECK(save(std::move(next)));
  applied_ = std::make_shared<const ConfinedRelease>(std::move(confined));
  applied_at_ = std::chrono::steady_clock::now();
  awaits_pods_ = true;
  stage_ = Stage::follow;
  return {};
}

Result<bool> Deployer::has_rolled_out() {
  HF_TRY(const Progress progress, rollout_progress(kubectl_, *applied_));
  if (progress == Progress::failed) set_status("failed");
  if (progress == Progress::done || (progress == Progress::running && has_waited(kHooksAwaitPods)))
    awaits_pods_ = false;
  if (record_.history.has_failed(label_value(wanted_))) awaits_pods_ = false;
  if (awaits_pods_ && has_waited(kInstallHooksAwaitApp) && !record_.history.is_installed()) {
    const json::array hooks = record_.history.hooks(whole_.objects, HookPhase::post);
    HF_TRY(const Progress needed, rollout_progress(kubectl_, {hook_environment(applied_->objects, hooks), {}, {}}));
    awaits_pods_ = needed != Progress::done;
  }
  if (awaits_pods_) return false;
  HF_TRY(const bool has_succeeded, run_hooks(HookPhase::post));
  return has_succeeded && progress == Progress::done;
}

Result<void> Deployer::follow_rollout() {
  const std::string hash = to_hex(wanted_.view());
  if (record_.ready != hash) {
    HF_TRY(const bool is_done, has_rolled_out());
    if (!is_done) return {};
  }
  const bool is_rerouted = record_.services != services_ || record_.routes != routes_;
  if (record_.ready != hash || is_rerouted) {
    // A second gateway must learn of new Services before the old ones are pruned.
    if (is_rerouted && !record_.services.empty()) prune_at_ = std::chrono::steady_clock::now() + 2 * kSlowStep;
    AdmissionRecord next = record_;
    next.ready = hash;
    next.services = services_;
    next.routes = routes_;
    HF_TRY(next, retire_replaced(kubectl_, next, false));
    return save(std::move(next));
  }
  if (std::chrono::steady_clock::now() < prune_at_) return {};
  HF_CHECK(prune(label_value(wanted_)));
  HF_TRY(const json::array jobs, released_jobs(kubectl_));
  JobHistory history = with_successes(record_.history, jobs);
  history.keep_only(label_value(wanted_), whole_.objects);
  HF_CHECK(save_history(std::move(history)));
  HF_CHECK(end_replaced());
  stage_ = Stage::ready;
  set_status("ready");
  return {};
}

Result<void> Deployer::advance(const sealed::WorkloadSpec& spec) {
  if (stage_ == Stage::ready) return forget_replaced();
  // The rollout of a held release would succeed without its pods, and prune its Jobs.
  if (stage_ == Stage::follow) return limits_.is_held ? Result<void>() : follow_rollout();
  if (may_change_) awaits_snapshot_ = false;
  const Result<void> prepared = stage_ == Stage::prepare && !awaits_snapshot_ ? prepare(spec) : Result<void>();
  if (stage_ == Stage::prepare) HF_CHECK(limit_earlier_release());
  HF_CHECK(prepared);
  if (stage_ == Stage::pre_hooks && !limits_.is_held) HF_CHECK(run_pre_hooks());
  return stage_ == Stage::apply ? apply_wanted() : Result<void>();
}

std::chrono::seconds Deployer::step(const sealed::WorkloadSpec& spec, const RunLimits& limits, bool may_change) {
  may_change_ = may_change;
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
    awaits_snapshot_ = false;
    stage_ = Stage::prepare;
    status_ = "pending";
    last_errors_.clear();
    secret_notices_.clear();
  }
  if (setup_.deploys) {
    const Result<std::string> imported = registry_.advance();
    if (!imported || !imported->empty()) setup_.notify(imported ? "imported " + *imported : imported.error().text());
    report(remove_withdrawn());
    report(advance(spec));
    // The status names no phase and never returns to an earlier word, so that a workload cannot spell data with it.
    if (stage_ != Stage::prepare && stage_ != Stage::ready && status_ != "failed") {
      const bool is_late = !limits_.is_held && has_waited(kRolloutWithin);
      set_status(is_late ? "failed" : "rolling-out");
    }
    report(renewal_.step(kubectl_, setup_.secrets_folder, applied_.get(), setup_.notify,
                         std::chrono::steady_clock::now()));
  } else {
    report(recover());
  }
  last_errors_ = std::move(errors);
  return !last_errors_.empty() || !setup_.deploys || status_ == "failed" ? kSlowStep : 1s;
}

}  // namespace holdfast::workload
