#include "trustee/read/store_readers.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <memory>
#include <stdexcept>
#include <thread>

namespace holdfast::trustee {
namespace {

/// Runs the task on this thread, and rethrows what it throws.
void run_to_end(StoreReaders& readers, Async<void> task) {
  boost::asio::io_context loop;
  std::optional<std::exception_ptr> outcome;
  boost::asio::co_spawn(loop, std::move(task), [&](const std::exception_ptr& thrown) { outcome = thrown; });
  loop.run();
  readers.join();
  if (!outcome) FAIL() << "the event loop ended before the task";
  if (*outcome) std::rethrow_exception(*outcome);
}

TEST(StoreReaders, OnlyARemoteReadLeavesTheEventLoop) {
  const std::thread::id loop = std::this_thread::get_id();
  for (const bool is_remote : {false, true}) {
    StoreReaders readers(is_remote);
    const auto read = [] { return std::make_unique<std::thread::id>(std::this_thread::get_id()); };
    const auto task = [&]() -> Async<void> {
      const auto reader = co_await readers.run(read);
      EXPECT_EQ(*reader != loop, is_remote);
      EXPECT_EQ(std::this_thread::get_id(), loop);
    };
    run_to_end(readers, task());
  }
}

TEST(StoreReaders, AnExceptionReachesTheCaller) {
  for (const bool is_remote : {false, true}) {
    StoreReaders readers(is_remote);
    const auto read = [] { throw std::length_error("too long"); };
    EXPECT_THROW(run_to_end(readers, readers.run(read)), std::length_error);
  }
}

}  // namespace
}  // namespace holdfast::trustee
