// The snapshot agent's work for a release that the log holds: a snapshot, the rehearsal, and another snapshot.
#include <fmt/format.h>

#include "evidence/formats/entry.h"
#include "workload/snapshots/agent.h"
#include "workload/snapshots/rehearsal.h"

namespace holdfast::workload {
namespace {

using Rehearsed = evidence::WorkloadRehearsed;

/// A missing file may come at any moment. Any other attempt costs a snapshot.
constexpr std::chrono::seconds kMissingFileRetryAfter{1}, kAdmissionRetryMin{10}, kAdmissionRetryMax{900};
constexpr std::chrono::seconds kFirstStartWithin{60};

}  // namespace

/// Under `holdfast dev`, the supervisor goes ahead as the trustee.
bool SnapshotAgent::is_admission_due(const Work& work) {
  if (!work.held || launch_.gateway.dev.on_status) return false;
  if (admission_.version != work.held->version) admission_ = {work.held->version, steady_now()};
  return !admission_.is_logged && steady_now() >= admission_.retry_at;
}

void SnapshotAgent::while_interruptible(const Work& work, const std::function<void()>& trial) {
  std::unique_lock lock(mutex_);
  if (held_ != work.held) return;
  is_in_trial_ = true;
  lock.unlock();
  trial();
  lock.lock();
  is_in_trial_ = false;
}

void SnapshotAgent::admit_held(const Work& work, const protocol::HeldRelease& held) {
  admission_.retry_at = steady_now() + kMissingFileRetryAfter;
  const Result<void> tried = try_admission(work, held);
  if (tried || work.stop.stop_requested()) return;
  const Error& error = tried.error();
  if (error.slug != "workload.image.digest" && !error.slug.starts_with("workload.secret.")) {
    admission_.retry_after = std::clamp(2 * admission_.retry_after, kAdmissionRetryMin, kAdmissionRetryMax);
    admission_.retry_at = steady_now() + admission_.retry_after;
  }
  if (const std::string cause = std::string(error.slug) + error.where;
      std::exchange(admission_.reported, cause) != cause)
    setup_.notify(
        fmt::format("version {} waits, and the earlier release keeps serving: {}. To start it regardless: holdfast "
                    "workload release {} --unrehearsed",
                    held.version, error.text(), setup_.workload));
}

Result<void> SnapshotAgent::log_admission(std::string_view result, const std::string& step) {
  HF_CHECK(setup_.store.log_rehearsed({admission_.version, std::string(result), step}));
  admission_.is_logged = true;
  return {};
}

Result<std::uint64_t> SnapshotAgent::save_for_admission(const Work& work) {
  setup_.notify("taking a snapshot before the new release");
  HF_TRY(const std::uint64_t good, save(work, Occasion::due, prepare_save(work, false)));
  if (good != 0) return good;
  return fail(Code::unavailable, "workload.snapshot.failed", "", "the snapshot before it is not a good one");
}

Result<void> SnapshotAgent::try_admission(const Work& work, const protocol::HeldRelease& held) {
  HF_TRY(const sealed::WorkloadSpec next, setup_.fetch_held(held.version));
  if (const auto secrets = setup_.data.secrets(next); !secrets)
    return fail(Code::invalid, "workload.secret.missing", secrets.error().where, "provide this secret of the release");
  // The volumes of a release that never came up have nothing to save, and the next release may be its correction.
  if (state_.phase == Phase::starting) {
    const bool may_come_up =
        readiness_of(runtime_.containers()) != Readiness::failed && steady_now() < admission_.since + kFirstStartWithin;
    return may_come_up ? Result<void>() : log_admission(Rehearsed::kNeedless);
  }
  if (runtime_.is_migrating()) return {};
  if (held.needs_rehearsal && !admission_.has_passed) {
    HF_TRY(const std::uint64_t snapshot, save_for_admission(work));
    std::optional<Result<std::string>> rehearsed;
    while_interruptible(work, [&] {
      setup_.notify(fmt::format("rehearsing version {} on a copy of the data", held.version));
      rehearsed = rehearse(launch_, {work.spec, next, snapshot, work.endpoints}, work.stop);
    });
    if (!rehearsed) return {};
    HF_TRY(const std::string failed_step, *std::move(rehearsed));
    if (!failed_step.empty()) {
      HF_CHECK(log_admission(Rehearsed::kFailed, failed_step));
      setup_.notify(fmt::format(
          "version {0} failed its rehearsal at the step '{1}', and the earlier release keeps serving; see the lines "
          "with "
          "[rehearsal] in 'holdfast workload logs {2}'. To start it regardless: holdfast workload release {2} "
          "--unrehearsed",
          held.version, failed_step, setup_.workload));
      return {};
    }
    admission_.has_passed = true;
    setup_.notify(fmt::format("version {} passed its rehearsal", held.version));
  }
  HF_CHECK(save_for_admission(work));
  VolumeState saved = state_;
  saved.saved_before = to_hex(next.hash(setup_.workload).view());
  HF_CHECK(store(std::move(saved)));
  return log_admission(admission_.has_passed ? Rehearsed::kPassed : Rehearsed::kSaved);
}

}  // namespace holdfast::workload
