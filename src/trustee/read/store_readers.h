#pragma once

#include <boost/asio/thread_pool.hpp>
#include <exception>
#include <functional>
#include <optional>
#include <type_traits>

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
    if constexpr (std::is_void_v<decltype(work())>) {
      const std::function<void()> call = std::cref(work);
      co_await run_on_pool(*pool_, call);
    } else {
      std::optional<decltype(work())> result;
      const std::function<void()> call = [&] { result.emplace(work()); };
      co_await run_on_pool(*pool_, call);
      co_return *std::move(result);
    }
  }

  /// Finishes the reads in flight and ends the threads.
  void join() {
    if (pool_) pool_->join();
  }

 private:
  static constexpr std::size_t kReadsInFlight = 32;

  static Async<void> run_on_pool(boost::asio::thread_pool& pool, const std::function<void()>& work) {
    std::exception_ptr thrown;
    const std::function<void()> call = [&] {
      try {
        work();
      } catch (...) {
        thrown = std::current_exception();
      }
    };
    co_await run_on(pool, call);
    if (thrown) std::rethrow_exception(thrown);
  }

  std::optional<boost::asio::thread_pool> pool_;
};

}  // namespace holdfast::trustee
