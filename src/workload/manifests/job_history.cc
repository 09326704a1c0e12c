#include "workload/manifests/job_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "base/hash.h"
#include "base/json_access.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"
#include "workload/manifests/key_order.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr const char *kInstalling = "installing", *kDeployed = "deployed", *kInstalled = "installed";

std::string phase_word(HookPhase phase) { return phase == HookPhase::pre ? "pre" : "post"; }

std::string release_mark(const std::string& release, std::string_view what) {
  return fmt::format("release/{}/{}", release, what);
}

std::string hook_mark(const json::value& job, HookPhase phase) {
  return release_mark(label_of(job, kReleaseLabel), phase_word(phase) + "/" + name_of(job));
}

std::string install_mark(const json::value& job, HookPhase phase) {
  return fmt::format("install/{}/{}", phase_word(phase), name_of(job));
}

bool awaits_install(const JobHistory& history, const json::value& hook, HookPhase phase) {
  return has_hook_event(hook, phase_word(phase) + "-install") && !history.marks.contains(install_mark(hook, phase)) &&
         !history.marks.contains(phase == HookPhase::pre ? kDeployed : kInstalled);
}

/// Plays a rollout in which every Job succeeds.
json::array play_rollout(JobHistory& history, const json::array& objects) {
  json::array out;
  if (objects.empty()) return out;
  const std::string release = label_of(objects.front(), kReleaseLabel);
  const auto run = [&](const json::value& job, const std::string& phase) {
    const char* const runs = history.has_succeeded(job) ? "if-unfinished" : "yes";
    out.push_back(json::object{{"job", name_of(job)}, {"phase", phase}, {"runs", runs}});
    history.record_success(job);
  };
  const auto run_phase = [&](HookPhase phase) {
    const std::string word = phase_word(phase);
    std::map<std::string, json::value> due;
    for (const json::value& each : history.hooks(objects, phase)) due[kind_and_name(each)] = each;
    for (const json::value& each : sorted_hooks(objects)) {
      if (!is_job(each)) continue;
      if (due.contains(kind_and_name(each))) {
        run(due[kind_and_name(each)], word + (history.is_upgrade(release) ? "-upgrade" : "-install"));
      } else if (has_hook_event(each, word + "-install")) {
        out.push_back(json::object{{"job", name_of(each)}, {"phase", word + "-install"}, {"runs", "if-installing"}});
      } else if (has_hook_event(each, word + "-upgrade")) {
        out.push_back(json::object{{"job", name_of(each)}, {"phase", word + "-upgrade"}, {"runs", "if-upgrading"}});
      }
    }
    history.finish(release, phase, objects);
  };
  history.begin(release);
  run_phase(HookPhase::pre);
  for (const json::value& each : objects) {
    if (is_job(each) && !is_hook(each)) run(as_ordinary_run(each), "rollout");
  }
  run_phase(HookPhase::post);
  return out;
}

}  // namespace

bool JobHistory::has_begun() const { return marks.contains(kInstalling); }

bool JobHistory::is_installed() const { return marks.contains(kInstalled); }

void JobHistory::assume_installed() { marks.insert({kInstalling, kDeployed, kInstalled}); }

void JobHistory::adopt(const json::array& objects, const std::set<std::string>& finished_templates) {
  for (const json::value& each : objects) {
    if (!is_job(each) || !finished_templates.contains(label_of(pod_template_of(each), kTemplateLabel))) continue;
    if (is_hook(each)) {
      marks.insert({hook_mark(each, HookPhase::pre), hook_mark(each, HookPhase::post)});
    } else {
      record_success(as_ordinary_run(each));
    }
  }
}

void JobHistory::begin(const std::string& release) {
  if (!marks.contains(kDeployed)) marks.insert({kInstalling, release_mark(release, "installs")});
}

bool JobHistory::is_upgrade(const std::string& release) const {
  return !marks.contains(release_mark(release, "installs"));
}

json::array JobHistory::hooks(const json::array& objects, HookPhase phase) const {
  json::array out;
  for (json::value& each : sorted_hooks(objects)) {
    const std::string release = label_of(each, kReleaseLabel);
    if (has_finished(release, phase)) break;
    std::string run = hook_mark(each, phase);
    const bool installs = awaits_install(*this, each, phase);
    // A Job that is still due as an install hook does not also run as an upgrade hook.
    const bool upgrades = has_hook_event(each, phase_word(phase) + "-upgrade") &&
                          (is_upgrade(release) || marks.contains(install_mark(each, phase))) &&
                          !(is_job(each) && phase == HookPhase::pre && !has_hook_event(each, "pre-install") &&
                            awaits_install(*this, each, HookPhase::post));
    if (!installs && !upgrades && !(is_job(each) && marks.contains(run))) continue;
    if (installs) run += " " + install_mark(each, phase);
    if (is_job(each)) object_at(each, "metadata.annotations")[kRunAnnotation] = run;
    out.push_back(std::move(each));
  }
  return out;
}

void JobHistory::finish(const std::string& release, HookPhase phase, const json::array& objects) {
  marks.insert({kDeployed, release_mark(release, phase_word(phase))});
  const auto is_due = [this](const json::value& each) { return awaits_install(*this, each, HookPhase::post); };
  if (phase == HookPhase::post || std::ranges::none_of(objects, is_due)) assume_installed();
}

bool JobHistory::has_finished(const std::string& release, HookPhase phase) const {
  return marks.contains(release_mark(release, phase_word(phase)));
}

void JobHistory::record_failure(const std::string& release) { marks.insert(release_mark(release, "failed")); }

void JobHistory::forget_failure(const std::string& release) { marks.erase(release_mark(release, "failed")); }

bool JobHistory::has_failed(const std::string& release) const {
  return marks.contains(release_mark(release, "failed"));
}

void JobHistory::record_success(const json::value& job) {
  const std::string run = run_of(job);
  if (!run.empty()) marks.insert({run.substr(0, run.find(' ')), run.substr(run.find(' ') + 1)});
}

bool JobHistory::has_succeeded(const json::value& job) const {
  const std::string run = run_of(job);
  return marks.contains(run.substr(0, run.find(' ')));
}

void JobHistory::keep_only(const std::string& release, const json::array& objects) {
  std::set<std::string> kept{kInstalling, kDeployed, kInstalled};
  for (const json::value& each : objects) {
    if (is_job(each)) kept.insert(run_of(as_ordinary_run(each)));
  }
  std::erase_if(marks, [&](const std::string& each) {
    return !kept.contains(each) && !each.starts_with("install/") && !each.starts_with(release_mark(release, ""));
  });
}

json::value as_ordinary_run(json::value job) {
  json::value spec = json_member(job, "spec");
  object_at(object_at(spec, "")["template"], "metadata.labels").erase(kTemplateLabel);
  const Hash digest = sha256(name_of(job) + json::serialize(with_sorted_keys(std::move(spec))));
  object_at(job, "metadata.annotations")[kRunAnnotation] = "job/" + label_value(digest);
  return job;
}

std::string run_of(const json::value& job) {
  return json_string(field_at(job, "metadata.annotations"), kRunAnnotation);
}

json::array forecast_jobs(const ClusterRelease& before, const ClusterRelease& after) {
  JobHistory history;
  play_rollout(history, confine_release(before, "", sha256("before")).objects);
  const json::array played = play_rollout(history, confine_release(after, "", sha256("after")).objects);
  std::set<std::string> listed, due;
  for (const json::value& each : played) {
    listed.insert(json_string(each, "job"));
    if (json_string(each, "runs") == "yes") due.insert(json_string(each, "job"));
  }
  json::array out;
  for (const json::value& each : played) {
    if (json_string(each, "runs") == "yes" || !due.contains(json_string(each, "job"))) out.push_back(each);
  }
  for (const json::value& each : after.objects) {
    if (is_job(each) && !listed.contains(name_of(each)))
      out.push_back(json::object{{"job", name_of(each)}, {"phase", "unknown"}, {"runs", "no"}});
  }
  return out;
}

}  // namespace holdfast::workload
