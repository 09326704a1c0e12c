#include "workload/cluster/jobs.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/cluster/secrets.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// On an ordinary object that so far exists only for a hook. The release's own apply removes it.
constexpr const char* kProvisionalLabel = "holdfast.internal/provisional";

std::string template_label(const json::value& object) { return label_of(pod_template_of(object), kTemplateLabel); }

/// The Job's pods end first, so that two runs never overlap.
Result<void> delete_job(const Kubectl& kubectl, const json::value& job) {
  const bool has_pods = json_number(json_member(job, "status"), "active") > 0;
  HF_CHECK(kubectl.run({"delete", kind_and_name(job), "--ignore-not-found", "--timeout=20s",
                        has_pods ? "--cascade=foreground" : "--cascade=background"}));
  return {};
}

bool is_waiting_to_start(const json::value& pod) {
  return field_at(pod, "status.phase") == "Pending" &&
         std::ranges::all_of(
             json_items(json_member(pod, "status"), "initContainerStatuses"),
             [](const json::value& each) { return json_member(json_member(each, "state"), "running").is_null(); });
}

/// A Job between two attempts counts as started.
Result<bool> has_started(const Kubectl& kubectl, const json::value& job) {
  HF_TRY(const json::array pods, kubectl.objects({"get", "pods", "--selector=job-name=" + name_of(job)}));
  if (pods.empty()) return json_number(json_member(job, "status"), "active") > 0;
  return std::ranges::none_of(pods, is_waiting_to_start) ||
         std::ranges::any_of(pods, [](const json::value& each) { return field_at(each, "status.phase") == "Running"; });
}

/// Creates the Secrets that `hooks` use. One that would change gets a copy instead, whose name is returned.
Result<std::set<std::string>> provide_secrets(const HookRun& run, const json::array& hooks) {
  std::set<std::string> copies;
  const ObjectUses used = secrets_used(hooks);
  if (used.empty()) return copies;
  HF_TRY(const json::array live, run.kubectl.objects({"get", "secrets"}));
  HF_TRY(const json::array secrets, run.load_secrets());
  json::array needed;
  for (const json::value& each : secrets) {
    const json::value* const old = find_same_object(live, each);
    if (!used.contains(name_of(each)) || (old && json_object(*old, "data") == json_object(each, "data"))) continue;
    needed.push_back(each);
    if (!old) continue;
    object_at(needed.back(), "metadata")["name"] = *copies.insert(secret_copy_name(name_of(each))).first;
    object_at(needed.back(), "metadata.labels")[kReleaseLabel] = kSecretCopyLabel;
  }
  HF_CHECK(apply_secrets(run.kubectl, needed));
  return copies;
}

/// Also creates what the hooks' pods use and the cluster lacks. It changes no object that other pods use.
Result<void> apply_hooks(const HookRun& run, const json::array& hooks) {
  if (hooks.empty()) return {};
  const std::set<std::string> used = objects_used(hooks);
  json::array batch;
  if (!used.empty()) {
    HF_TRY(const json::array live, run.kubectl.objects({"get", "configmaps,serviceaccounts,persistentvolumeclaims"}));
    for (const json::value& each : run.whole.objects) {
      if (!used.contains(kind_and_name(each)) || find_same_object(hooks, each)) continue;
      const json::value* const old = find_same_object(live, each);
      if (old && label_of(*old, kProvisionalLabel).empty()) continue;
      batch.push_back(each);
      if (!is_hook(each)) object_at(batch.back(), "metadata.labels")[kProvisionalLabel] = "true";
    }
  }
  HF_TRY(const auto copies, provide_secrets(run, hooks));
  for (const json::value& each : hooks) {
    if (!is_job(each)) batch.push_back(each);
  }
  // kubectl continues after an error, and the Job must not start without the other objects.
  HF_CHECK(apply_objects(run.kubectl, batch));
  if (is_job(hooks.back())) HF_CHECK(run.kubectl.apply(json::array(1, with_secret_copies(hooks.back(), copies))));
  return {};
}

}  // namespace

Result<json::array> released_jobs(const Kubectl& kubectl) {
  HF_TRY(json::array jobs, kubectl.objects({"get", "jobs", "--selector", kReleaseLabel}));
  json::array out;
  for (json::value& each : jobs) {
    if (field_at(each, "metadata.ownerReferences").is_null()) out.push_back(std::move(each));
  }
  return out;
}

JobHistory with_successes(JobHistory history, const json::array& jobs) {
  for (const json::value& each : jobs) {
    if (progress_of(each) != Progress::done) continue;
    if (run_of(each).empty()) history.marks.insert(template_label(each));
    history.record_success(each);
  }
  return history;
}

Result<std::set<std::string>> completed_jobs(const Kubectl& kubectl, const AdmissionRecord& record,
                                             const std::set<std::string>& restored) {
  HF_TRY(const json::array jobs, released_jobs(kubectl));
  std::set<std::string> out = with_successes(record.history, jobs).marks;
  if (record.predates_history) out.insert(restored.begin(), restored.end());
  return out;
}

Result<ConfinedRelease> settle_jobs(const Kubectl& kubectl, ConfinedRelease release, const AdmissionRecord& record,
                                    const json::array& jobs) {
  for (json::value& each : std::exchange(release.objects, json::array())) {
    if (!is_job(each)) {
      release.objects.push_back(std::move(each));
      continue;
    }
    json::value job = as_ordinary_run(std::move(each));
    const json::value* const live = find_same_object(jobs, job);
    bool stays =
        live && (run_of(*live).empty() ? template_label(*live) == template_label(job) : run_of(*live) == run_of(job));
    if (stays && progress_of(*live) == Progress::failed)
      stays = label_of(*live, kReleaseLabel) == label_of(job, kReleaseLabel);
    if (stays && progress_of(*live) == Progress::running) stays = record.admits(template_label(*live));
    // The label also covers ConfigMaps, and a Job's template cannot be changed.
    if (stays) object_at(job, "spec.template.metadata.labels")[kTemplateLabel] = template_label(*live);
    if (live && !stays) HF_CHECK(delete_job(kubectl, *live));
    if (stays || !record.history.has_succeeded(job)) release.objects.push_back(std::move(job));
  }
  return release;
}

Result<bool> awaits_earlier_hooks(const Kubectl& kubectl, const std::string& release, const AdmissionRecord& record,
                                  const json::array& jobs, bool is_overdue) {
  for (const json::value& job : jobs) {
    const std::string owner = label_of(job, kReleaseLabel);
    if (!is_hook(job) || owner == release || progress_of(job) != Progress::running) continue;
    HF_TRY(const bool is_started, has_started(kubectl, job));
    const bool is_admitted =
        std::ranges::any_of(record.releases, [&](const auto& each) { return each.first.starts_with(owner); });
    // Withdrawing the release of a post hook would also end the pods that serve.
    const bool must_end = is_overdue && record.history.has_finished(owner, HookPhase::pre);
    if (is_admitted && is_started && !must_end) return true;
    HF_CHECK(delete_job(kubectl, job));
  }
  return false;
}

Result<AdmissionRecord> retire_replaced(const Kubectl& kubectl, AdmissionRecord record, bool is_overdue) {
  if (record.releases.size() < 2) return record;
  HF_TRY(const json::array runs, kubectl.objects({"get", "jobs", "--selector", kTemplateLabel}));
  const std::set<std::string> current = record.releases[record.ready].templates;
  for (auto& each : record.releases) {
    if (each.first == record.ready) continue;
    AdmissionRecord::Release kept;
    for (const json::value& run : runs) {
      const std::string label = template_label(run);
      if (progress_of(run) != Progress::running || current.contains(label) || !each.second.templates.contains(label))
        continue;
      HF_TRY(const bool stays, is_overdue ? has_started(kubectl, run) : Result<bool>(true));
      if (!stays) continue;
      kept.templates.insert(label);
      visit_fields(pod_template_of(run), kContainersPath, [&](const std::string& /*path*/, const json::value& found) {
        if (const std::string image = json_string(found, "image"); each.second.images.contains(image))
          kept.images.insert(image);
      });
    }
    each.second = std::move(kept);
  }
  return record;
}

Result<Progress> HookRun::advance(const json::array& jobs) const {
  json::array batch;
  for (const json::value& each : hooks) {
    if (is_job(each) && history.has_succeeded(each)) continue;
    batch.push_back(each);
    if (!is_job(each)) continue;
    const json::value* const live = find_same_object(jobs, each);
    if (live && run_of(*live) == run_of(each)) return std::max(progress_of(*live), Progress::running);
    if (live) HF_CHECK(delete_job(kubectl, *live));
    HF_CHECK(apply_hooks(*this, batch));
    return Progress::running;
  }
  HF_CHECK(apply_hooks(*this, batch));
  return Progress::done;
}

Result<void> HookRun::clean_up() const {
  const json::array transient = separate_hooks(whole).transient;
  std::vector<std::string> words;
  for (const json::value& each : hooks) {
    const bool has_failed = is_job(each) && !history.has_succeeded(each);
    if (has_delete_policy(each, has_failed ? "hook-failed" : "hook-succeeded") && find_same_object(transient, each))
      words.push_back(kind_and_name(each));
    if (has_failed) break;
  }
  if (words.empty()) return {};
  words.insert(words.begin(), {"delete", "--ignore-not-found", "--timeout=20s"});
  HF_CHECK(kubectl.run(words));
  return {};
}

}  // namespace holdfast::workload
