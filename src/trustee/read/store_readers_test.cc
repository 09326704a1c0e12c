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

TEST(StoreReaders, AReadThatSpendsItsBudgetIsRepeatedOffTheLoop) {
  const std::thread::id loop = std::this_thread::get_id();
  for (const int steps : {3, 1000}) {
    StoreReaders readers(false, std::chrono::milliseconds(0));
    std::vector<std::pair<bool, int>> calls;  // whether on the loop, and the steps done
    const auto read = [&] {
      int done = 0;
      while (done < steps && vault::ReadBudget::spend()) ++done;
      calls.emplace_back(std::this_thread::get_id() == loop, done);
    };
    run_to_end(readers, readers.run_repeatable(read));
    std::vector<std::pair<bool, int>> expected{{true, 3}};
    if (steps > 3) expected.emplace_back(false, steps);
    EXPECT_EQ(calls, expected);
    EXPECT_TRUE(vault::ReadBudget::spend()) << "the budget has ended with the read";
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
