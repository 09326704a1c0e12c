#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "base/result.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// The thread that finishes interrupted erasures, and scrubs the key files. It retries each until it succeeds, so that
/// an ordinary start depends on neither. Thread-safe.
class KeyUpkeep {
 public:
  /// `self` must outlive it.
  explicit KeyUpkeep(Trustee::Impl& self) : self_(self) {}

  /// Starts the thread, and waits a few seconds at most for interrupted erasures to finish. The owner must then call
  /// join() before it destroys this.
  void start();
  /// Waits for the thread to end. Set Impl::stopping first.
  void join();
  /// Schedules another attempt at the unfinished erasures.
  void retry_erasures();

 private:
  using Time = std::chrono::steady_clock::time_point;

  void run();
  Result<void> finish_erasures();
  void scrub();
  bool are_erasures_due() const { return std::chrono::steady_clock::now() >= erasures_due_.load(); }
  /// Logs a notice, unless it repeats the last one.
  void report(std::string_view name, const std::string& what, bool is_urgent = false);

  Trustee::Impl& self_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<Time> erasures_due_{Time::min()};  ///< changed under mutex_
  bool has_tried_erasures_ = false;              ///< guarded by mutex_
  std::string last_notice_;                      ///< only the thread uses it
  Time scrub_due_ = Time::min();                 ///< only the thread uses it
  std::thread thread_;
};

}  // namespace holdfast::trustee
