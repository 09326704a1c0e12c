#include "base/named_locks.h"

#include <gtest/gtest.h>

#include <array>
#include <thread>

namespace holdfast {
namespace {

TEST(NamedLocks, DisjointSetsAreHeldTogetherInDifferentSlots) {
  NamedLocks locks;
  std::optional<NamedLocks::Guard> first(std::in_place, locks, NamedLocks::Names{3, 1});
  const NamedLocks::Guard second(locks, NamedLocks::Names{2, 2});
  EXPECT_EQ(second.slot(), 1u);
  first.reset();
  EXPECT_EQ(NamedLocks::Guard(locks, NamedLocks::Names{1}).slot(), 0u);
}

TEST(NamedLocks, OverlappingSetsExcludeEachOther) {
  constexpr int kRounds = 200;
  NamedLocks locks;
  std::array<int, 4> counters{};
  std::vector<std::jthread> threads(counters.size());
  for (std::size_t n = 0; n < threads.size(); ++n) {
    threads[n] = std::jthread([&, n] {
      const NamedLocks::Names names{(n + 1) % counters.size(), n};
      for (int round = 0; round < kRounds; ++round) {
        const NamedLocks::Guard guard(locks, round % 7 == 0 ? std::nullopt : std::optional(names));
        for (const std::size_t name : names) {
          const int before = counters[name];
          std::this_thread::yield();
          counters[name] = before + 1;
        }
      }
    });
  }
  threads.clear();
  for (const int counter : counters) EXPECT_EQ(counter, 2 * kRounds);
}

}  // namespace
}  // namespace holdfast
