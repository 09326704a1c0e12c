#include "storage/conformance_test.h"

#include <algorithm>
#include <atomic>
#include <thread>

namespace holdfast::storage {

TEST_P(Conformance, what_is_absent_is_nothing) {
  EXPECT_EQ(get(id(1), "k"), std::nullopt);
  EXPECT_EQ(version(id(1)), 0u);
  EXPECT_TRUE(keys(id(1), "").empty());
  EXPECT_TRUE(store_->list(Shelf::records, std::nullopt, 10)->empty());
  EXPECT_TRUE(store_->remove(Shelf::records, id(1)));
  EXPECT_EQ(version(id(1)), 0u);
  EXPECT_TRUE(store_->apply({}).empty());
}

TEST_P(Conformance, a_locker_keeps_what_was_put_across_a_restart) {
  const Bytes binary("\0\xff\n\0value", 9);
  EXPECT_EQ(apply(put(id(1), Bytes("\0", 1), binary)).value(), 1u);
  EXPECT_EQ(apply(put(id(1), "empty", "")).value(), 2u);
  reopen();
  EXPECT_EQ(get(id(1), Bytes("\0", 1)), binary);
  EXPECT_EQ(get(id(1), "empty"), "");
  EXPECT_EQ(version(id(1)), 2u);
}

TEST_P(Conformance, one_change_puts_and_deletes_at_once) {
  ASSERT_TRUE(apply({Shelf::records, id(1), 0, {{"a", "1"}, {"b", "1"}}, {}}));
  const auto next = apply({Shelf::records, id(1), 1, {{"b", "2"}, {"c", "2"}}, {"a", "absent", "b"}});
  EXPECT_EQ(next.value(), 2u);
  EXPECT_EQ(get(id(1), "a"), std::nullopt);
  EXPECT_EQ(get(id(1), "b"), "2");
  EXPECT_EQ(get(id(1), "c"), "2");
}

TEST_P(Conformance, shelves_and_lockers_are_apart) {
  ASSERT_TRUE(apply(put(id(1), "k", "record")));
  ASSERT_TRUE(apply(put(id(1), "k", "key", kAnyVersion, Shelf::keys)));
  ASSERT_TRUE(apply(put(id(2), "k", "other")));
  EXPECT_EQ(get(id(1), "k"), "record");
  EXPECT_EQ(get(id(1), "k", Shelf::keys), "key");
  ASSERT_TRUE(store_->remove(Shelf::records, id(1)));
  EXPECT_EQ(get(id(1), "k"), std::nullopt);
  EXPECT_EQ(get(id(1), "k", Shelf::keys), "key");
  EXPECT_EQ(get(id(2), "k"), "other");
}

TEST_P(Conformance, an_unexpected_version_changes_nothing) {
  ASSERT_TRUE(apply(put(id(1), "k", "1", 0)));
  EXPECT_TRUE(fails(apply(put(id(1), "k", "2", 0)), Code::conflict, "storage.version.conflict"));
  EXPECT_TRUE(fails(apply(put(id(1), "k", "2", 7)), Code::conflict, "storage.version.conflict"));
  EXPECT_TRUE(fails(apply(put(id(9), "k", "2", 1)), Code::conflict, "storage.version.conflict"));
  EXPECT_EQ(get(id(1), "k"), "1");
  EXPECT_EQ(version(id(1)), 1u);
  EXPECT_EQ(version(id(9)), 0u);
}

TEST_P(Conformance, each_change_of_a_call_stands_alone) {
  ASSERT_TRUE(apply(put(id(1), "k", "old")));
  const std::vector<LockerChange> changes{put(id(1), "k", "new", 9),
                                          put(id(2), "k", "new", 0),
                                          put(id(3), Bytes(kItemKeyBytesMax + 1, 'k'), ""),
                                          put(id(4), "k", "new"),
                                          put(id(4), "j", "next", 1),
                                          put(id(4), "k", "late", 1),
                                          put(id(4), "k", "key", 0, Shelf::keys)};
  const auto results = store_->apply(changes);
  ASSERT_EQ(results.size(), 7u);
  EXPECT_TRUE(fails(results[0], Code::conflict, "storage.version.conflict"));
  EXPECT_EQ(results[1].value(), 1u);
  EXPECT_TRUE(fails(results[2], Code::invalid, "storage.item.key"));
  EXPECT_EQ(results[3].value(), 1u);
  EXPECT_EQ(results[4].value(), 2u) << "a later change of a locker sees the earlier one";
  EXPECT_TRUE(fails(results[5], Code::conflict, "storage.version.conflict"));
  EXPECT_EQ(results[6].value(), 1u);
  EXPECT_EQ(get(id(1), "k"), "old");
  EXPECT_EQ(get(id(4), "k"), "new");
  EXPECT_EQ(version(id(3)), 0u);
}

TEST_P(Conformance, versions_never_go_back_after_removal) {
  ASSERT_TRUE(apply(put(id(1), "k", "1")));
  ASSERT_EQ(apply(put(id(1), "k", "2")).value(), 2u);
  ASSERT_TRUE(store_->remove(Shelf::records, id(1)));
  EXPECT_EQ(version(id(1)), 0u);
  EXPECT_TRUE(keys(id(1), "").empty());
  reopen();
  EXPECT_TRUE(fails(apply(put(id(1), "k", "3", 2)), Code::conflict, "storage.version.conflict"));
  const auto again = apply(put(id(1), "j", "3", 0));
  ASSERT_TRUE(again);
  EXPECT_GT(*again, 2u);
  EXPECT_EQ(version(id(1)), *again);
  EXPECT_EQ(get(id(1), "k"), std::nullopt);
}

TEST_P(Conformance, deletes_alone_bring_no_locker_into_being) {
  EXPECT_EQ(apply({Shelf::records, id(1), kAnyVersion, {}, {"k"}}).value(), 0u);
  EXPECT_EQ(version(id(1)), 0u);
  ASSERT_TRUE(apply(put(id(1), "k", "v")));
  EXPECT_EQ(apply({Shelf::records, id(1), 1, {}, {"k"}}).value(), 2u);
  EXPECT_EQ(version(id(1)), 2u) << "an empty locker still exists";
  EXPECT_EQ(store_->list(Shelf::records, std::nullopt, 10)->size(), 1u);
}

TEST_P(Conformance, a_scan_follows_prefix_order_and_start_also_for_binary_keys) {
  const Bytes high("\xff\xff", 2), highest("\xff\xff\xff", 3), zero("\0", 1), zeros("\0\0", 2);
  ASSERT_TRUE(apply({Shelf::records,
                     id(1),
                     kAnyVersion,
                     {{"b/2", "4"}, {high, "6"}, {"b/1", "3"}, {zero, "1"}, {"c", "5"}, {highest, "7"}, {zeros, "2"}},
                     {}}));
  ASSERT_TRUE(apply(put(id(2), "b/3", "of another")));
  EXPECT_EQ(keys(id(1), ""), (std::vector<Bytes>{zero, zeros, "b/1", "b/2", "c", high, highest}));
  EXPECT_EQ(keys(id(1), "b/"), (std::vector<Bytes>{"b/1", "b/2"}));
  EXPECT_EQ(keys(id(1), "b/", "b/2"), (std::vector<Bytes>{"b/2"}));
  EXPECT_EQ(keys(id(1), "b/", "a"), (std::vector<Bytes>{"b/1", "b/2"}));
  EXPECT_TRUE(keys(id(1), "b/", "c").empty());
  EXPECT_EQ(keys(id(1), high), (std::vector<Bytes>{high, highest}));
  EXPECT_EQ(keys(id(1), zero), (std::vector<Bytes>{zero, zeros}));
  EXPECT_EQ(keys(id(1), "", "", 2), (std::vector<Bytes>{zero, zeros}));
  EXPECT_EQ(keys(id(2), "b"), (std::vector<Bytes>{"b/3"}));
}

TEST_P(Conformance, the_last_locker_id_scans_as_any) {
  const LockerId last = *LockerId::from(Bytes(16, '\xff'));
  ASSERT_TRUE(apply(put(last, Bytes("\xff", 1), "v")));
  EXPECT_EQ(keys(last, ""), (std::vector<Bytes>{"\xff"}));
  EXPECT_EQ(keys(last, "\xff"), (std::vector<Bytes>{"\xff"}));
}

TEST_P(Conformance, hot_items_are_read_like_any_other) {
  using Keys = std::vector<Bytes>;
  const Keys all{"a", "\xfe", hot(""), hot("a"), hot("b")};
  for (const Bytes& key : all) ASSERT_TRUE(apply(put(id(1), key, "of " + key)));
  ASSERT_TRUE(apply(put(id(2), hot("c"), "its only item")));
  reopen();
  EXPECT_EQ(get(id(1), hot("a")), "of " + hot("a"));
  EXPECT_EQ(get(id(1), hot("c")), std::nullopt);
  EXPECT_EQ(keys(id(1), ""), all);
  EXPECT_EQ(keys(id(1), "", hot("a")), (Keys{hot("a"), hot("b")}));
  EXPECT_EQ(keys(id(1), "\xfe"), Keys{"\xfe"});
  EXPECT_EQ(keys(id(1), "a", hot("")), Keys{});
  EXPECT_EQ(keys(id(2), ""), Keys{hot("c")});
  const auto fetched = [&](const LockerRead& read) {
    const LockerContent content = store_->fetch(Shelf::records, {&read, 1}).front().value();
    EXPECT_TRUE(content.version == all.size() || !read.needs_version);
    Keys found;
    for (const Item& item : content.items) EXPECT_EQ(item.value, "of " + found.emplace_back(item.key));
    return found;
  };
  EXPECT_EQ(fetched({id(1), std::nullopt}), all);
  EXPECT_EQ(fetched({id(1), std::nullopt, "", 2, "a"}), (Keys{"\xfe", hot("")}));
  for (const bool needs_version : {true, false}) {
    const Keys wanted{hot("b"), "a", hot("c"), hot("b")};
    EXPECT_EQ(fetched({.locker = id(1), .keys = wanted, .needs_version = needs_version}), (Keys{"a", hot("b")}));
  }
  EXPECT_EQ(*store_->list(Shelf::records, std::nullopt, 2), (std::vector{id(1), id(2)}));
  EXPECT_EQ(*store_->list(Shelf::records, id(1), 2), std::vector{id(2)});
}

TEST_P(Conformance, hot_items_are_deleted_and_removed_like_any_other) {
  ASSERT_TRUE(apply({Shelf::records, id(1), 0, {{hot("a"), "1"}, {hot("b"), "1"}}, {}}));
  EXPECT_FALSE(apply({Shelf::records, id(1), 9, {{hot("c"), "2"}}, {hot("b")}}));
  ASSERT_TRUE(apply({Shelf::records, id(1), 1, {}, {hot("a")}}));
  EXPECT_EQ(keys(id(1), ""), std::vector{hot("b")});
  ASSERT_TRUE(store_->remove(Shelf::records, id(1)));
  EXPECT_TRUE(store_->list(Shelf::records, std::nullopt, 9)->empty());
  ASSERT_TRUE(apply(put(id(1), "again", "3", 0)));
  EXPECT_EQ(keys(id(1), ""), std::vector<Bytes>{"again"});
}

TEST_P(Conformance, a_visitor_may_call_the_store) {
  ASSERT_TRUE(apply({Shelf::records, id(1), kAnyVersion, {{"a", "1"}, {"b", "2"}}, {}}));
  int seen = 0;
  ASSERT_TRUE(store_->scan(Shelf::records, id(1), "", "", [&](ByteView key, ByteView) {
    EXPECT_TRUE(apply(put(id(2), Bytes(key), "copied")));
    EXPECT_TRUE(get(id(1), "a"));
    return ++seen < 10;
  }));
  EXPECT_EQ(seen, 2);
}

TEST_P(Conformance, lockers_are_listed_page_by_page_without_the_removed) {
  std::vector<LockerChange> changes;
  for (std::uint64_t n = 0; n < 25; ++n) changes.push_back(put(id(n), "k", "v"));
  for (const auto& result : store_->apply(changes)) ASSERT_TRUE(result);
  ASSERT_TRUE(store_->remove(Shelf::records, id(7)));
  ASSERT_TRUE(store_->remove(Shelf::records, id(24)));
  std::vector<LockerId> found;
  for (std::optional<LockerId> after;;) {
    const auto page = store_->list(Shelf::records, after, 4);
    ASSERT_TRUE(page);
    if (page->empty()) break;
    EXPECT_LE(page->size(), 4u);
    found.insert(found.end(), page->begin(), page->end());
    after = page->back();
  }
  EXPECT_EQ(found.size(), 23u);
  EXPECT_TRUE(std::is_sorted(found.begin(), found.end()));
  EXPECT_EQ(std::count(found.begin(), found.end(), id(7)), 0);
  EXPECT_EQ(store_->list(Shelf::records, id(7), 1)->at(0), id(8)) << "resumes after a locker that is gone";
  EXPECT_TRUE(store_->list(Shelf::keys, std::nullopt, 4)->empty());
}

TEST_P(Conformance, items_have_bounds) {
  EXPECT_TRUE(apply(put(id(1), Bytes(kItemKeyBytesMax, 'k'), Bytes(kItemBytesMax, 'v'))));
  EXPECT_EQ(get(id(1), Bytes(kItemKeyBytesMax, 'k'))->size(), kItemBytesMax);
  EXPECT_TRUE(fails(apply(put(id(1), "", "v")), Code::invalid, "storage.item.key"));
  EXPECT_TRUE(fails(apply(put(id(1), "k", Bytes(kItemBytesMax + 1, 'v'))), Code::invalid, "storage.item.size"));
  EXPECT_TRUE(fails(apply({Shelf::records, id(1), kAnyVersion, {}, {""}}), Code::invalid, "storage.item.key"));
  EXPECT_EQ(version(id(1)), 1u);
}

TEST_P(Conformance, shredded_lockers_are_gone_and_can_begin_anew) {
  for (std::uint64_t n = 1; n <= 20; ++n) {
    ASSERT_TRUE(apply(put(id(n), "k", "secret material number " + std::to_string(n), kAnyVersion, Shelf::keys)));
  }
  const std::vector<LockerId> some{id(3), id(5), id(99)};
  ASSERT_TRUE(store_->shred(Shelf::keys, some));
  EXPECT_EQ(get(id(3), "k", Shelf::keys), std::nullopt);
  EXPECT_EQ(version(id(5), Shelf::keys), 0u);
  EXPECT_EQ(get(id(4), "k", Shelf::keys), "secret material number 4");
  EXPECT_TRUE(store_->shred(Shelf::keys, some)) << "again is fine: it may have been cut short";
  std::vector<LockerId> many;
  for (std::uint64_t n = 6; n <= 20; ++n) many.push_back(id(n));
  ASSERT_TRUE(store_->shred(Shelf::keys, many));
  EXPECT_EQ(store_->list(Shelf::keys, std::nullopt, 100)->size(), 3u);
  EXPECT_GT(apply(put(id(3), "k", "new", 0, Shelf::keys)).value(), 1u);
}

TEST_P(Conformance, a_scrub_changes_no_item_and_no_version) {
  ASSERT_TRUE(apply(put(id(1), "kept", "value")));
  ASSERT_TRUE(apply(put(id(1), "empty", "")));
  ASSERT_TRUE(store_->scrub(Shelf::records, id(1)));
  ASSERT_TRUE(store_->scrub(Shelf::records, id(2))) << "an absent locker";
  EXPECT_EQ(get(id(1), "kept"), "value");
  EXPECT_EQ(get(id(1), "empty"), "");
  EXPECT_EQ(version(id(1)), 2u);
}

TEST_P(Conformance, of_racing_changes_exactly_one_wins_each_version) {
  constexpr int kThreads = 4, kWins = 25;
  std::atomic<int> wins{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      for (int won = 0; won < kWins;) {
        const auto at = store_->version(Shelf::records, id(1));
        ASSERT_TRUE(at);
        const LockerChange change = put(id(1), "by" + std::to_string(*at), std::to_string(t), *at);
        const auto result = store_->apply({&change, 1})[0];
        if (result) {
          ++won, ++wins;
        } else {
          ASSERT_EQ(result.error().slug, "storage.version.conflict");
        }
      }
    });
  }
  for (auto& thread : threads) thread.join();
  EXPECT_EQ(wins, kThreads * kWins);
  EXPECT_EQ(version(id(1)), static_cast<Version>(kThreads * kWins));
  EXPECT_EQ(keys(id(1), "by").size(), static_cast<std::size_t>(kThreads * kWins));
}

TEST_P(Conformance, batches_of_many_threads_over_the_same_lockers_all_count) {
  constexpr int kThreads = 4, kRounds = 10;
  constexpr std::uint64_t kLockers = 30;
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      for (int round = 0; round < kRounds; ++round) {
        std::vector<LockerChange> changes;  // in another order each, which must not deadlock
        for (std::uint64_t n = 0; n < kLockers; ++n) changes.push_back(put(id((n * 7 + t * 11u) % kLockers), "k", "v"));
        for (const auto& result : store_->apply(changes)) ASSERT_TRUE(result);
      }
    });
  }
  for (auto& thread : threads) thread.join();
  for (std::uint64_t n = 0; n < kLockers; ++n) EXPECT_EQ(version(id(n)), static_cast<Version>(kThreads * kRounds));
}

TEST_P(Conformance, the_key_tree_is_a_shelf_of_its_own) {
  ASSERT_TRUE(apply(put(id(1), "k", "record")));
  ASSERT_TRUE(apply(put(id(1), "k", "key", 0, Shelf::keys)));
  ASSERT_TRUE(apply(put(id(1), "k", "leaf", 0, Shelf::key_tree)));
  ASSERT_TRUE(apply(put(id(2), "k", "node", 0, Shelf::key_tree)));
  const LockerId first = id(1);
  ASSERT_TRUE(store_->shred(Shelf::keys, {&first, 1}));
  reopen();
  EXPECT_EQ(get(id(1), "k"), "record");
  EXPECT_EQ(get(id(1), "k", Shelf::key_tree), "leaf");
  EXPECT_EQ(*store_->list(Shelf::key_tree, std::nullopt, 10), (std::vector{id(1), id(2)}));
  EXPECT_TRUE(store_->list(Shelf::keys, std::nullopt, 10)->empty());
  ASSERT_TRUE(store_->remove(Shelf::key_tree, id(1)));
  EXPECT_EQ(*store_->list(Shelf::key_tree, std::nullopt, 10), std::vector{id(2)});
  EXPECT_EQ(get(id(1), "k"), "record");
}

TEST_P(Conformance, fetch_returns_versions_and_items_in_the_order_of_the_reads) {
  using Keys = std::vector<Bytes>;
  for (const Shelf shelf : {Shelf::records, Shelf::keys, Shelf::key_tree}) {
    LockerChange large{shelf, id(1), 0, {}, {}};
    for (int n = 1000; n < 2100; ++n) large.puts.push_back({std::to_string(n), "of " + std::to_string(n)});
    ASSERT_TRUE(apply(large));
    ASSERT_TRUE(apply(put(id(1), "1000", "later", 1, shelf)));
    std::vector<LockerRead> reads{{id(1), std::nullopt},
                                  {id(2), std::nullopt},
                                  {id(1), Keys{}},
                                  {id(1), Keys{"2099", "absent", "1000", "2099"}},
                                  {id(1), std::nullopt, "105"},
                                  {id(2), Keys{"1000"}}};
    reads.resize(300, {id(1), Keys{"1001"}});  // more than an engine has in flight
    const auto found = store_->fetch(shelf, reads);
    ASSERT_EQ(found.size(), reads.size());
    const std::size_t counts[] = {1100, 0, 0, 2, 10, 0};
    for (std::size_t i = 0; i < found.size(); ++i) {
      ASSERT_TRUE(found[i]) << found[i].error().text();
      EXPECT_EQ(found[i]->version, reads[i].locker == id(1) ? 2u : 0u) << i;
      ASSERT_EQ(found[i]->items.size(), i < std::size(counts) ? counts[i] : 1) << i;
    }
    for (std::size_t i = 1; i < large.puts.size(); ++i) {
      ASSERT_EQ(found[0]->items[i].key, large.puts[i].key);
      ASSERT_EQ(found[0]->items[i].value, large.puts[i].value);
    }
    EXPECT_EQ(found[3]->items[0].value, "later");
    EXPECT_EQ(found[3]->items[1].key, "2099");
    EXPECT_EQ(found[4]->items[0].key, "1050");
    EXPECT_EQ(found.back()->items[0].value, "of 1001");
    // An engine may take another path if all reads name their keys.
    std::erase_if(reads, [](const LockerRead& read) { return !read.keys; });
    const auto named = store_->fetch(shelf, reads);
    EXPECT_EQ(named.at(0)->version, 2u);
    ASSERT_EQ(named.at(1)->items.size(), 2u);
    EXPECT_EQ(named[1]->items[0].value, "later");
    EXPECT_TRUE(named.at(2)->items.empty() && named[2]->version == 0);
    EXPECT_EQ(named.back()->items.at(0).key, "1001");
    EXPECT_TRUE(apply(put(id(2), "k", "v", found[1]->version, shelf)));
    EXPECT_TRUE(apply(put(id(1), "k", "v", found[0]->version, shelf)));
    EXPECT_TRUE(
        fails(apply(put(id(1), "k", "w", found[0]->version, shelf)), Code::conflict, "storage.version.conflict"));
  }
}

TEST_P(Conformance, a_bounded_fetch_continues_after_a_key) {
  LockerChange change{Shelf::records, id(1), 0, {{Bytes("1500\0", 5), "zero"}}, {}};
  for (int n = 1000; n < 3000; ++n) change.puts.push_back({std::to_string(n), "v"});
  ASSERT_TRUE(apply(change));
  const std::vector<LockerRead> reads{{id(1), std::nullopt, "15", 3},
                                      {id(1), std::nullopt, "15", 2, "1500"},
                                      {id(1), std::nullopt, "15", 5, "1597"},
                                      {id(1), std::nullopt, "", 1500, "1000"}};
  const auto found = store_->fetch(Shelf::records, reads);
  for (const auto& each : found) ASSERT_TRUE(each) << each.error().text();
  ASSERT_EQ(found[0]->items.size(), 3u);
  EXPECT_EQ(found[0]->items[0].key, "1500");
  ASSERT_EQ(found[1]->items.size(), 2u);
  EXPECT_EQ(found[1]->items[0].value, "zero");
  EXPECT_EQ(found[2]->items.size(), 2u);
  ASSERT_EQ(found[3]->items.size(), 1500u);
  EXPECT_EQ(found[3]->items.back().key, "2499");
}

TEST_P(Conformance, shredding_removed_keys_keeps_the_others_and_can_be_interrupted) {
  std::vector<LockerId> removed;
  for (std::uint64_t n = 0; n < 12; ++n) {
    ASSERT_TRUE(apply(put(id(n * 128), "k", "key " + std::to_string(n), 0, Shelf::keys)));
    if (n % 3 != 0) removed.push_back(id(n * 128));
  }
  ASSERT_TRUE(store_->remove(Shelf::keys, removed));
  ASSERT_TRUE(apply(put(id(128), "k", "again", 0, Shelf::keys)));
  int steps = 20;
  ASSERT_TRUE(store_->shred_removed_keys([&steps] { return --steps < 0; }));
  reopen();
  EXPECT_EQ(store_->shred_removed_keys([] { return false; }), true);
  EXPECT_EQ(get(id(128), "k", Shelf::keys), "again");
  for (std::uint64_t n = 2; n < 12; ++n) {
    EXPECT_EQ(get(id(n * 128), "k", Shelf::keys),
              n % 3 == 0 ? std::optional("key " + std::to_string(n)) : std::nullopt);
  }
  EXPECT_EQ(store_->list(Shelf::keys, std::nullopt, 100)->size(), 5u);
}

}  // namespace holdfast::storage
