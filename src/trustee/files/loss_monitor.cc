#include "trustee/files/loss_monitor.h"

#include <algorithm>

#include "base/pause.h"
#include "base/priority.h"
#include "trustee/impl.h"
#include "vault/files/files.h"

namespace holdfast::trustee {
namespace {

constexpr std::chrono::milliseconds kSurveyPauseMin = std::chrono::seconds(1), kSurveyPauseMax = std::chrono::hours(24);
/// A pause is this many times as long as the survey before it, so large stores are surveyed less often.
constexpr int kSurveyPauseFactor = 100;

bool declares_files(const Trustee::Impl& self) {
  const auto active = self.state->active();
  const auto has_snapshots = [](const agreement::Workload& each) { return each.snapshots.has_value(); };
  return active && (std::ranges::any_of(active->plan->collections, &agreement::Collection::has_files) ||
                    std::ranges::any_of(active->plan->workloads, has_snapshots));
}

}  // namespace

LossMonitor::LossMonitor(Trustee::Impl& self) {
  if (self.role.is_leader()) thread_ = std::jthread([this, &self](const std::stop_token& stop) { run(self, stop); });
}

void LossMonitor::run(const Trustee::Impl& self, const std::stop_token& stop) {
  give_way();
  bool may_hold_files = true;  // Records keep their files after an agreement has dropped the field.
  std::string last_failure;
  for (std::chrono::milliseconds pause{0}; pause_for(pause, stop);) {
    pause = kSurveyPauseMin;
    if (!may_hold_files && !declares_files(self)) continue;
    const auto begun = std::chrono::steady_clock::now();
    const auto survey = vault::survey_files(self.store, [&stop] { return stop.stop_requested(); });
    const auto took = std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begun);
    pause = std::clamp(kSurveyPauseFactor * took, kSurveyPauseMin, kSurveyPauseMax);
    if (survey) {
      may_hold_files = survey->held > 0;
      missing_ = survey->missing.size();
    }
    const Result<void> complete =
        survey ? vault::require_complete(*survey, "Their downloads fail.") : std::unexpected<Error>(survey.error());
    const std::string failure = complete ? "" : complete.error().text();
    const bool is_new = std::exchange(last_failure, failure) != failure;
    if (is_new && !complete && !stop.stop_requested() && self.options.notice)
      self.options.notice({"files.unavailable", "the check of the uploaded files failed: " + failure, true});
  }
}

}  // namespace holdfast::trustee
