// The gateway runs on one thread. Calls that block, to the server and to the system's resolver, run on a pool.
#pragma once

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "base/address.h"
#include "base/result.h"
#include "workload/filter/allowances.h"

namespace holdfast::workload {

namespace asio = boost::asio;
using Tcp = asio::ip::tcp;
template <class T>
using Async = asio::awaitable<T>;
/// Makes an operation return `[error_code, …]` instead of throwing.
inline constexpr auto kTuple = asio::as_tuple(asio::use_awaitable);

/// Each kind of blocking call has its own threads, so that a slow name server or a burst of connections delays no
/// other.
struct BlockingPools {
  asio::thread_pool server{4};        ///< resolves the server's name
  asio::thread_pool resolver{8};      ///< resolves the names of destinations
  asio::thread_pool watch{2};         ///< for the policy and the reports
  asio::thread_pool upgrade{1};       ///< unpacks a new release, and stops the containers that it replaces
  asio::thread_pool output{3};        ///< reads the workload's output
  asio::thread_pool certificates{1};  ///< reads the certificates of HTTPS ports

  /// Waits for calls in progress, and drops the others.
  void finish() {
    for (asio::thread_pool* pool : {&server, &resolver, &watch, &upgrade, &output, &certificates}) {
      pool->stop();
      pool->join();
    }
  }
};

inline Moment steady_now() { return std::chrono::steady_clock::now(); }

/// Runs `task` on the loop. An exception ends the loop, and with it every connection.
inline void start_task(const asio::any_io_executor& loop, Async<void> task) {
  asio::co_spawn(loop, std::move(task), [](const std::exception_ptr& error) {
    if (error) std::rethrow_exception(error);
  });
}

/// Runs `work` on `pool` and resumes with its result.
template <class Work>
auto run_blocking(asio::thread_pool& pool, const Work& work) -> Async<decltype(work())> {
  std::optional<decltype(work())> result;
  asio::steady_timer done(co_await asio::this_coro::executor, Moment::max());
  asio::post(pool, [&, loop = done.get_executor()] {
    result.emplace(work());
    asio::post(loop, [&done] { done.cancel(); });
  });
  co_await done.async_wait(kTuple);
  co_return std::move(*result);  // NOLINT(bugprone-unchecked-optional-access): only the work cancels the timer
}

inline Async<void> pause_for(std::chrono::milliseconds time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(kTuple);
}

/// Cancels what a socket waits for, unless this object is destroyed first.
class Deadline {
 public:
  Deadline(Tcp::socket& socket, std::chrono::seconds time) : timer_(socket.get_executor(), time) {
    timer_.async_wait([&socket, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
      boost::system::error_code ignored;
      if (!cancelled && !alive.expired()) socket.cancel(ignored);  // NOLINT(bugprone-unused-return-value)
    });
  }

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  asio::steady_timer timer_;
};

inline Tcp::endpoint to_endpoint(const IpAddress& address, std::uint16_t port) {
  const asio::ip::address_v6 wide(address.bytes);
  if (address.is_v4()) return {asio::ip::make_address_v4(asio::ip::v4_mapped, wide), port};
  return {wide, port};
}

}  // namespace holdfast::workload
