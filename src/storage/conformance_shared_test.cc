#include <atomic>
#include <thread>

#include "storage/conformance_test.h"

namespace holdfast::storage {
namespace {

Result<Version> apply_to(Store& store, const LockerChange& change) { return store.apply({&change, 1})[0]; }

// ---- two processes at once

TEST_P(Conformance, another_process_sees_what_was_acknowledged) {
  const auto other = engine_->open_beside();
  if (!other) GTEST_SKIP() << "this engine has one process at a time";
  ASSERT_TRUE(apply(put(id(1), "k", "1")));
  ASSERT_TRUE(apply(put(id(1), "k", "key", 0, Shelf::keys)));
  EXPECT_EQ(other->get(Shelf::records, id(1), "k")->value(), "1");
  EXPECT_EQ(other->get(Shelf::keys, id(1), "k")->value(), "key");
  EXPECT_EQ(apply_to(*other, put(id(1), "k", "2")).value(), 2u);
  EXPECT_EQ(get(id(1), "k"), "2");
  EXPECT_TRUE(fails(apply(put(id(1), "k", "3", 1)), Code::conflict, "storage.version.conflict"));
  EXPECT_EQ(apply(put(id(1), "k", "3")).value(), 3u);
  ASSERT_TRUE(other->remove(Shelf::records, id(1)));
  EXPECT_EQ(apply(put(id(1), "j", "4", 0)).value(), 5u);
  EXPECT_EQ(other->get(Shelf::records, id(1), "k")->has_value(), false);
  const Blob blob{"a/b", "1"}, changed{"a/b", "2"};
  ASSERT_TRUE(store_->put_blobs({&blob, 1}));
  EXPECT_EQ(other->get_blob("a/b")->value(), "1");
  EXPECT_TRUE(fails(other->put_blobs({&changed, 1}), Code::conflict, "storage.blob.conflict"));
  EXPECT_EQ(other->list_blobs("a/", "", 9)->size(), 1u);
}

TEST_P(Conformance, of_changes_by_two_processes_exactly_one_wins_each_version) {
  const auto other = engine_->open_beside();
  if (!other) GTEST_SKIP() << "this engine has one process at a time";
  constexpr int kWins = 20;
  const auto race = [&](Store& store, const char* name) {
    for (int won = 0; won < kWins;) {
      const auto at = store.version(Shelf::records, id(1));
      ASSERT_TRUE(at);
      const auto result = apply_to(store, put(id(1), "by" + std::to_string(*at), name, *at));
      if (result) {
        ++won;
      } else {
        ASSERT_EQ(result.error().slug, "storage.version.conflict");
      }
    }
  };
  std::thread beside([&] { race(*other, "other"); });
  race(*store_, "one");
  beside.join();
  EXPECT_EQ(version(id(1)), static_cast<Version>(2 * kWins));
  EXPECT_EQ(keys(id(1), "by").size(), static_cast<std::size_t>(2 * kWins));
}

TEST_P(Conformance, what_one_process_shreds_is_gone_for_the_other_which_can_begin_anew) {
  const auto other = engine_->open_beside();
  if (!other) GTEST_SKIP() << "this engine has one process at a time";
  const auto key = [](std::uint64_t n, Bytes value) {
    return put(id(n), "k", std::move(value), kAnyVersion, Shelf::keys);
  };
  ASSERT_TRUE(apply(key(1, "the first secret of number 1")));
  ASSERT_TRUE(apply_to(*other, key(257, "the first secret of number 257")));
  EXPECT_EQ(get(id(1), "k", Shelf::keys), "the first secret of number 1");
  const LockerId gone = id(1);
  ASSERT_TRUE(other->shred(Shelf::keys, {&gone, 1}));
  EXPECT_EQ(get(id(1), "k", Shelf::keys), std::nullopt);
  EXPECT_EQ(get(id(257), "k", Shelf::keys), "the first secret of number 257");
  ASSERT_TRUE(apply(key(1, "the second secret of number 1")));
  EXPECT_EQ(other->get(Shelf::keys, id(1), "k")->value(), "the second secret of number 1");
}

TEST_P(Conformance, a_stale_owner_in_another_process_appends_nothing) {
  const auto other = engine_->open_beside();
  if (!other) GTEST_SKIP() << "this engine has one process at a time";
  const auto old = lease("log", "a");
  ASSERT_TRUE(store_->append("log", 0, 1, "a", old));
  engine_->clock.advance(std::chrono::seconds(11));
  const auto next = other->acquire("log", "b", std::chrono::seconds(10));
  ASSERT_TRUE(next);
  EXPECT_TRUE(fails(store_->append("log", 1, 1, "late", old), Code::conflict, "storage.lease.lost"));
  EXPECT_TRUE(fails(store_->renew("log", old, std::chrono::seconds(10)), Code::conflict, "storage.lease.lost"));
  ASSERT_TRUE(other->append("log", 1, 1, "b", *next));
  EXPECT_EQ(read("log", 0), (std::vector<Read>{{0, 1, "a"}, {1, 1, "b"}}));
}

// ---- an answer that never came, though the write was done

TEST_P(Conformance, a_change_whose_answer_is_lost_counts_once) {
  if (!engine_->lose_answers(1)) GTEST_SKIP() << "no answer gets lost here";
  const auto first = apply(put(id(1), "k", "1", 0));
  if (first) {
    EXPECT_EQ(*first, 1u);
  } else {
    EXPECT_EQ(first.error().code, Code::unavailable);
  }
  EXPECT_EQ(version(id(1)), 1u);
  EXPECT_EQ(get(id(1), "k"), "1");
  EXPECT_EQ(apply(put(id(1), "k", "2", 1)).value(), 2u);
  ASSERT_TRUE(engine_->lose_answers(1));
  const auto removed = store_->remove(Shelf::records, id(1));
  EXPECT_TRUE(removed || removed.error().code == Code::unavailable);
  EXPECT_EQ(version(id(1)), 0u);
  EXPECT_EQ(apply(put(id(1), "k", "4", 0)).value(), 4u);
}

TEST_P(Conformance, what_was_written_without_an_answer_is_there_once) {
  if (!engine_->lose_answers(1)) GTEST_SKIP() << "no answer gets lost here";
  const Blob blob{"a/b", "1"};
  const auto put_once = store_->put_blobs({&blob, 1});
  EXPECT_TRUE(put_once || put_once.error().code == Code::unavailable);
  EXPECT_TRUE(store_->put_blobs({&blob, 1}));
  EXPECT_EQ(*store_->get_blob("a/b"), "1");

  const auto token = lease("log");
  ASSERT_TRUE(engine_->lose_answers(1));
  const auto appended = store_->append("log", 0, 2, "ab", token);
  EXPECT_TRUE(appended || appended.error().code == Code::unavailable);
  EXPECT_EQ(*store_->end("log"), 2u);
  ASSERT_TRUE(store_->append("log", 2, 1, "c", token));
  EXPECT_EQ(read("log", 0), (std::vector<Read>{{0, 2, "ab"}, {2, 1, "c"}}));

  ASSERT_TRUE(engine_->lose_answers(1));
  const auto released = store_->release("log", token);
  EXPECT_TRUE(released || released.error().code == Code::unavailable);
  EXPECT_GT(lease("log", "another"), token);
}

}  // namespace
}  // namespace holdfast::storage
