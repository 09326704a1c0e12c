#pragma once

#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <future>
#include <optional>

#include "trustee/loops/await.h"

namespace holdfast::trustee {

/// Runs the store reads of requests. A local store is read on the event loop. A store on other machines is read on a
/// pool of threads, so that many reads are in flight and a slow one delays no other request. Thread-safe.
class StoreReaders {
 public:
  explicit StoreReaders(bool is_remote) {
    if (is_remote) pool_.emplace(kReadsInFlight);
  }

  /// If false, `run` only calls its work, and a hot path can save the coroutine frame.
  bool is_remote() const { return pool_.has_value(); }

  /// Returns what `work` returns, and rethrows what it throws.
  template <class Work>
  auto run(const Work& work) -> Async<decltype(work())> {
    if (!pool_) co_return work();
    std::packaged_task<decltype(work())()> task(std::cref(work));
    const auto call = [&task] { return task(), true; };
    co_await await_job(*pool_, call);
    co_return task.get_future().get();
  }

  /// Finishes the reads in flight and ends the threads.
  void join() {
    if (pool_) pool_->join();
  }

 private:
  static constexpr std::size_t kReadsInFlight = 32;

  std::optional<boost::asio::thread_pool> pool_;
};

}  // namespace holdfast::trustee
