// Summaries, and the locks that writers hold.
#include <algorithm>
#include <future>

#include "storage/rocksdb/killed_test.h"

namespace holdfast::storage {
namespace {

std::vector<LockerChange> changes_of(std::uint64_t first, std::uint64_t count, const Bytes& value) {
  std::vector<LockerChange> out(count);
  for (LockerChange& change : out)
    change = {Shelf::records, locker(first++), kAnyVersion, {{"k", value}, {hot("k"), value}}, {}};
  return out;
}

bool all_applied(const std::vector<Result<Version>>& results) {
  return std::ranges::all_of(results, [](const auto& result) { return result.has_value(); });
}

/// Each item is in locker 0, and has a byte for each position.
Summary positions_under(const Bytes& prefix) {
  return {locker(0), [prefix](std::span<const std::size_t> applied) {
            Bytes positions;
            for (const std::size_t i : applied) positions.push_back(static_cast<char>(i));
            return Item{prefix + positions, positions};
          }};
}

std::vector<Item> summaries(const Store& store) {
  const LockerRead read{locker(0), std::nullopt, "s"};
  return store.fetch(Shelf::records, {&read, 1}).front().value().items;
}

TEST(Summaries, name_only_the_applied_changes) {
  const Scratch scratch;
  const auto store = must_open(scratch / "store");
  auto changes = changes_of(1, 4, "v");
  EXPECT_FALSE(store->apply_with_summary(changes, positions_under("s")).front()) << "its locker is missing";
  EXPECT_EQ(store->version(Shelf::records, locker(1)), 0u);
  ASSERT_TRUE(put(*store, Shelf::records, 0, "k", ""));
  changes[0].expected = 7;
  changes[2].puts.push_back({"", "an invalid key"});
  const auto results = store->apply_with_summary(changes, positions_under("s"));
  EXPECT_TRUE(!results[0] && results[1] && !results[2] && results[3]);
  EXPECT_FALSE(store->apply_with_summary(std::span(changes).first(1), positions_under("s")).front());
  ASSERT_EQ(summaries(*store).size(), 1u);
  EXPECT_EQ(summaries(*store).front().value, "\1\3");
  EXPECT_EQ(store->version(Shelf::records, locker(0)), 1u);
}

TEST(Summaries, cover_each_piece_of_a_very_large_call) {
  const Scratch scratch;
  const auto store = must_open(scratch / "store");
  ASSERT_TRUE(put(*store, Shelf::records, 0, "k", ""));
  ASSERT_TRUE(
      all_applied(store->apply_with_summary(changes_of(1, 5, Bytes(kItemBytesMax, 'v')), positions_under("s"))));
  Bytes named;
  for (const Item& item : summaries(*store)) named += item.value;
  EXPECT_GT(summaries(*store).size(), 1u);
  EXPECT_EQ(named, Bytes("\0\1\2\3\4", 5));
}

[[noreturn]] void summarise_until_killed(const std::string& directory, int report) {
  const auto store = must_open(directory);
  if (!put(*store, Shelf::records, 0, "k", "")) ::_exit(2);
  for (std::uint64_t n = summaries(*store).size() + 1;; ++n) {
    const auto results =
        store->apply_with_summary(changes_of(1, 8, value_of(n)), positions_under("s" + std::to_string(n)));
    if (!all_applied(results) || ::write(report, &n, sizeof n) != sizeof n) ::_exit(3);
  }
}

TEST(Summaries, survive_a_kill_together_with_their_changes) {
  const Scratch scratch;
  for (const int acknowledged : {1, 7, 40, 150}) {
    const std::uint64_t last = run_and_kill(scratch / "store", acknowledged, summarise_until_killed);
    const auto store = must_open(scratch / "store");
    const std::uint64_t count = summaries(*store).size();
    EXPECT_GE(count, last);
    for (std::uint64_t n = 1; n <= 8; ++n) {
      EXPECT_EQ(store->version(Shelf::records, locker(n)), count);
      for (const Bytes& key : {Bytes("k"), hot("k")})
        EXPECT_EQ(*store->get(Shelf::records, locker(n), key), value_of(count));
    }
  }
}

TEST(Lockers, a_writer_delays_no_reader_and_no_writer_of_other_lockers) {
  const Scratch scratch;
  const auto store = must_open(scratch / "store");
  ASSERT_TRUE(put(*store, Shelf::records, 0, "k", ""));
  std::future<bool> other;
  const auto with_locks_held = [&](std::span<const std::size_t>) {
    other = std::async(std::launch::async, [&] {
      return store->version(Shelf::records, locker(1)) == 0u &&
             all_applied(store->apply_with_summary(changes_of(1001, 1000, "v"), positions_under("s")));
    });
    EXPECT_EQ(other.wait_for(std::chrono::minutes(2)), std::future_status::ready);
    return Item{"s", ""};
  };
  EXPECT_TRUE(all_applied(store->apply_with_summary(changes_of(1, 1000, "v"), {locker(0), with_locks_held})));
  EXPECT_TRUE(other.get());
}

}  // namespace
}  // namespace holdfast::storage
