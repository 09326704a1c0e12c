#pragma once

#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <exception>
#include <functional>
#include <optional>
#include <type_traits>

#include "trustee/loops/await.h"
#include "vault/records/read_budget.h"

namespace holdfast::trustee {

/// Runs the store reads of requests. A local store is read on the event loop, unless the read is long. A store on other
/// machines is read on a pool of threads, so that many reads are in flight and a slow one delays no other request.
/// Thread-safe. The coroutines return what `work` returns, and rethrow what it throws.
class StoreReaders {
 public:
  explicit StoreReaders(bool is_remote, std::chrono::milliseconds time_on_loop = kTimeOnLoop)
      : is_remote_(is_remote), time_on_loop_(time_on_loop), pool_(is_remote ? kReadsInFlight : kLongReadsInFlight) {}

  /// For work that is always short.
  template <class Work>
  auto run(const Work& work) -> Async<decltype(work())> {
    if (!is_remote_) co_return work();
    co_return co_await run_off_loop(work);
  }

  /// For reads of any size. `work` is called again on the pool if it has spent its vault::ReadBudget on the event loop,
  /// so it must keep nothing that it has computed after that point.
  template <class Work>
  Async<void> run_repeatable(const Work& work) {
    if (!try_on_loop(work)) co_await run_off_loop(work);
  }

  /// The first half of `run_repeatable`, without a coroutine frame. If false, `run_off_loop` must follow.
  template <class Work>
  bool try_on_loop(const Work& work) const {
    if (is_remote_) return false;
    vault::ReadBudget budget(time_on_loop_);  // The work changes it through its thread.
    work();
    return !vault::ReadBudget::is_spent();
  }

  template <class Work>
  auto run_off_loop(const Work& work) -> Async<decltype(work())> {
    if constexpr (std::is_void_v<decltype(work())>) {
      const std::function<void()> call = std::cref(work);
      co_await run_on_pool(pool_, call);
    } else {
      std::optional<decltype(work())> result;
      const std::function<void()> call = [&] { result.emplace(work()); };
      co_await run_on_pool(pool_, call);
      co_return *std::move(result);
    }
  }

  /// Finishes the reads in flight and ends the threads.
  void join() { pool_.join(); }

 private:
  static constexpr std::size_t kReadsInFlight = 32, kLongReadsInFlight = 8;
  /// A long read wastes this much, and delays the loop's other connections by it.
  static constexpr std::chrono::milliseconds kTimeOnLoop{10};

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

  bool is_remote_;
  std::chrono::milliseconds time_on_loop_;
  boost::asio::thread_pool pool_;
};

}  // namespace holdfast::trustee
