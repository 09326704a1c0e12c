#pragma once

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/priority.h"
#include "trustee/loops/task.h"

namespace holdfast::trustee {

// What these take can capture by reference, because the awaiting coroutine's frame outlives the call.

/// A suspended coroutine. It owns the coroutine's frames until `resume`.
struct Suspended;

/// Suspends the awaiting coroutine, and then calls `start`. It is not a template, so Asio's code for it is compiled once.
Async<void> suspend(std::function<void(std::shared_ptr<Suspended>)> start);

/// Continues the coroutine on its own event loop. Call it once, from any thread.
void resume(const std::shared_ptr<Suspended>& coroutine);

/// Runs `work` on one of the threads, and then continues the awaiting coroutine, which keeps `work` alive.
Async<void> run_on(boost::asio::thread_pool& threads, const std::function<void()>& work);

/// Awaits a call that answers through a callback from another thread: `start(done)` is called at once, and the
/// coroutine goes on, on its own executor, with what `done` was given.
template <class T, class Start>
Async<T> await_callback(Start start) {
  std::optional<T> result;
  Async<void> done = suspend([&](std::shared_ptr<Suspended> coroutine) {
    start([&result, coroutine = std::move(coroutine)](T value) {
      result.emplace(std::move(value));
      resume(coroutine);
    });
  });
  co_await std::move(done);
  co_return *std::move(result);
}

/// The coroutine behind `await_job`. It is compiled once for each type of result, instead of once for each call.
template <class T>
Async<T> await_result(boost::asio::thread_pool& jobs, std::function<T()> work) {
  std::optional<T> result;
  const std::function<void()> keep_result = [&] { result.emplace(work()); };
  co_await run_on(jobs, keep_result);
  co_return *std::move(result);
}

/// Runs blocking work on a job thread and awaits its answer.
template <class Work>
auto await_job(boost::asio::thread_pool& jobs, Work work) -> Async<decltype(work())> {
  return await_result<decltype(work())>(jobs, std::move(work));
}

/// The same for long work that nobody waits for from moment to moment: its threads leave the cores to requests.
template <class Work>
auto await_long_job(boost::asio::thread_pool& long_jobs, Work work) -> Async<decltype(work())> {
  return await_job(long_jobs, [work = std::move(work)]() mutable {
    give_way();
    return work();
  });
}

}  // namespace holdfast::trustee
