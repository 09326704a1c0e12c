#include "trustee/upkeep/key_upkeep.h"

#include <algorithm>

#include "base/priority.h"
#include "trustee/impl.h"
#include "vault/keys/key_maintenance.h"

namespace holdfast::trustee {
namespace {

/// Most interrupted erasures finish well within this, and then no caller sees them half done.
constexpr std::chrono::seconds kErasureWaitAtStart{5};
/// A client that retries a failed erasure sooner than this still gets its receipts.
constexpr std::chrono::seconds kKeyUpkeepRetry{10};

}  // namespace

void KeyUpkeep::start() {
  thread_ = std::thread([this] { run(); });
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, kErasureWaitAtStart, [this] { return has_tried_erasures_; });
}

void KeyUpkeep::join() {
  HF_ASSERT(self_.stopping);
  {
    const std::lock_guard lock(mutex_);
    changed_.notify_all();
  }
  if (thread_.joinable()) thread_.join();
}

void KeyUpkeep::retry_erasures() {
  const std::lock_guard lock(mutex_);
  erasures_due_ = std::min(erasures_due_.load(), std::chrono::steady_clock::now() + kKeyUpkeepRetry);
  changed_.notify_all();
}

void KeyUpkeep::report(std::string_view name, const std::string& what, bool is_urgent) {
  if (what == last_notice_ || !self_.options.notice) return;
  last_notice_ = what;
  self_.options.notice({name, what, is_urgent});
}

Result<void> KeyUpkeep::finish_erasures() {
  auto finished = self_.role.leader().erasures.run_between_batches([this] { return self_.finish_erasures(); });
  if (finished) last_notice_.clear();
  const std::lock_guard lock(mutex_);
  has_tried_erasures_ = true;
  changed_.notify_all();
  return finished;
}

void KeyUpkeep::scrub() {
  if (std::chrono::steady_clock::now() < scrub_due_) return;
  bool is_interrupted = false;
  const auto scrubbed =
      self_.vault->keys().scrub_keys([&] { return is_interrupted = self_.stopping || are_erasures_due(); });
  if (!scrubbed) {
    report("keys.scrub_failed",
           "removing erased keys from the store's files failed and will be retried: " + scrubbed.error().text());
  }
  if (!is_interrupted) scrub_due_ = std::chrono::steady_clock::now() + self_.options.sweep_every;
}

void KeyUpkeep::run() {
  give_way();
  bool has_checked_keys = false;
  std::unique_lock lock(mutex_);
  while (!self_.stopping) {
    const bool finishes = are_erasures_due();
    if (finishes) erasures_due_ = Time::max();
    lock.unlock();
    Result<void> finished = finishes ? finish_erasures() : Result<void>();
    if (finishes && finished && !has_checked_keys) {
      finished = self_.erase_again();
      has_checked_keys = finished.has_value();
    }
    if (!finished) {
      report("erasure.unfinished",
             "some erasures are unfinished and will be retried; their data is not released meanwhile: " +
                 finished.error().text(),
             true);
      retry_erasures();
    }
    scrub();
    lock.lock();
    if (self_.stopping) return;
    changed_.wait_until(lock, std::min(erasures_due_.load(), scrub_due_));
  }
}

}  // namespace holdfast::trustee
