#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// The thread that does the periodic work: it removes expired records, has emergencies and tickets checked for expiry,
/// and reports changes of the clock's state. failure() and wake() may be called from any thread, also after join().
class Sweeper {
 public:
  /// `self` must outlive it.
  explicit Sweeper(Trustee::Impl& self) : self_(self) {}

  /// Starts the thread. The owner must then call join() before it destroys the sweeper.
  void start();
  /// Waits for the thread to end. Set Impl::stopping first, which also interrupts a running sweep.
  void join();
  /// Has the thread look at the clock now instead of at its next interval.
  void wake();
  /// Why the last sweep failed. Empty if it succeeded.
  std::string failure() const;

 private:
  void run();
  /// One pass over all lockers. unavailable "clock.unknown": then nothing is removed.
  Result<void> sweep();
  /// Reports the clock's state, and ends the emergencies and tickets that have expired.
  void watch_time();
  /// Reports to TrusteeOptions::notice what has changed in Impl::clock_notices().
  void report_clock();

  Trustee::Impl& self_;
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  bool woken_ = false;                 ///< guarded by mutex_
  std::string failure_;                ///< guarded by mutex_
  std::vector<ClockNotice> reported_;  ///< only the thread uses it
  std::thread thread_;
};

}  // namespace holdfast::trustee
