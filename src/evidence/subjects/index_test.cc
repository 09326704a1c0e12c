#include "evidence/subjects/index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "evidence/log_test.h"

namespace holdfast::evidence::subjects {
namespace {

/// A run of the top level has 16 bundles, and a repair of it takes 4 passes.
constexpr Shape kSmall{.base_bits = 0, .fan_bits = 1, .repair_parts = 64};
constexpr std::uint64_t kPeople = 600;

Pseudonym person(std::uint64_t number) {
  return Pseudonym::from(sha256(std::to_string(number)).view().substr(0, Pseudonym::kSize)).value_or(Pseudonym{});
}

/// A log, the index over it, and the entries that each person is expected to have.
struct Indexed : Bench {
  /// The index has a store of its own, because the log's threads write at unpredictable times.
  MemoryFaults blob_faults;
  std::unique_ptr<storage::Store> blobs = storage::open_memory(&blob_faults);
  std::unique_ptr<Index> index;
  std::map<std::uint64_t, std::vector<std::uint64_t>> expected;

  Indexed() { restart(); }

  void restart(Shape shape = kSmall) {
    index.reset();
    ASSERT_TRUE(open());
    index = std::make_unique<Index>(*blobs, *log, shape);
  }
  /// Every third entry is about person 0, and every seventh about nobody.
  void add(std::uint64_t count, std::uint64_t seed = 1) {
    std::vector<Entry> entries;
    for (std::uint64_t i = log->size(), end = i + count; i < end; ++i) {
      entries.push_back(entry_by("app", i));
      if (i % 7 == 0) continue;
      const std::uint64_t who = i % 3 == 0 ? 0 : (i * 7919 + seed * (i / 100)) % kPeople;
      entries.back().event = SubjectRestricted{person(who)};
      expected[who].push_back(i);
    }
    std::promise<void> done;
    log->append_many(std::move(entries), [&](const auto&) { done.set_value(); });
    done.get_future().get();
  }
  void build() const {
    while (index->step().value()) {
    }
  }
  std::vector<std::uint64_t> found(std::uint64_t who) const {
    std::vector<std::uint64_t> out;
    EXPECT_TRUE(index->search(person(who), [&](std::uint64_t at, ByteView) { out.push_back(at); }));
    return out;
  }
  void expect_exact(std::uint64_t every = 97) {
    for (std::uint64_t who = 0; who <= kPeople; who += every) ASSERT_EQ(found(who), expected[who]) << who;
  }
  std::vector<std::string> names(const std::string& folder = "") const {
    return blobs->list_blobs("subject-index/" + folder, "", 100'000).value();
  }
  void put(const std::string& name, const Bytes& bytes) const {
    const storage::Blob blob{name, bytes};
    ASSERT_TRUE(blobs->delete_blobs({&name, 1}));
    ASSERT_TRUE(blobs->put_blobs({&blob, 1}));
  }
  Bytes get(const std::string& name) const { return blobs->get_blob(name).value().value_or("missing"); }
  std::map<std::string, Bytes> parts() const {
    std::map<std::string, Bytes> out;
    for (const std::string& name : names()) {
      if (!name.starts_with(kStatePrefix)) out[name] = get(name);
    }
    return out;
  }
};

TEST(SubjectIndex, finds_exactly_the_entries_of_a_subject_after_every_step) {
  Indexed bench;
  bench.expect_exact();
  for (const std::uint64_t count : {255u, 1u, 1u, 700u, 8000u}) {
    bench.add(count);
    do {
      bench.expect_exact(301);
    } while (bench.index->step().value());
    EXPECT_LE(bench.index->status().unindexed_entries, kTileWidth);
  }
  bench.expect_exact(7);
  EXPECT_EQ(bench.index->status().repairs_waiting, 0u);
  EXPECT_EQ(bench.parts().size(), 34u * 16) << "merged runs are deleted";
}

TEST(SubjectIndex, reads_no_bundle_without_the_subject) {
  Indexed bench;
  bench.add(10'000);
  bench.restart({.base_bits = 4, .fan_bits = 1});  // two runs are merged, and seven bundles are indexed in memory
  bench.build();
  std::set<std::uint64_t> needed{bench.log->size() / kTileWidth};
  for (const std::uint64_t at : bench.expected[5]) needed.insert(at / kTileWidth);
  ASSERT_LT(needed.size(), 20u);
  for (std::uint64_t bundle = 0; bundle < 39; ++bundle) {
    if (needed.contains(bundle)) continue;
    const std::string name = TileId{.entries = true, .number = bundle}.path();
    ASSERT_TRUE(bench.store->delete_blobs({&name, 1}));
  }
  EXPECT_EQ(bench.found(5), bench.expected[5]);
  EXPECT_FALSE(bench.index->search(person(0), [](std::uint64_t, ByteView) {})) << "a lost bundle is never skipped";
}

TEST(SubjectIndex, takes_the_subject_from_a_leaf_or_a_private_part) {
  Released released;
  released.subject = person(1);
  released.gives = R"({"mail":{"subject":"clear"},"post":{"subject":"twenty-two characters."}})";
  Entry entry = entry_by("app");
  entry.event = released;
  for (const bool is_split : {false, true}) {
    if (is_split) entry.salt.emplace();
    std::vector<Posting> postings;
    add_postings(entry.encode(), 3, postings);
    EXPECT_EQ(std::ranges::count(postings, posting_of(key_of(person(1)), 3)), 1);
  }
}

TEST(SubjectIndex, resumes_after_a_restart_without_writing_anything_twice) {
  Indexed straight, restarted;
  straight.add(4400), restarted.add(4400);
  straight.build();
  while (restarted.index->step().value()) {
    restarted.index = std::make_unique<Index>(*restarted.blobs, *restarted.log, kSmall);
  }
  EXPECT_EQ(restarted.blob_faults.writes(), straight.blob_faults.writes());
  EXPECT_EQ(restarted.parts(), straight.parts());
  EXPECT_EQ(restarted.names("state/").size(), 2u);
}

TEST(SubjectIndex, survives_a_failure_of_each_write) {
  Indexed bench;
  bench.add(1100);
  bench.build();
  const std::uint64_t writes = bench.blob_faults.writes();
  const auto whole = bench.parts();
  for (std::uint64_t nth = 1; nth <= writes; ++nth) {
    for (const bool crashes : {false, true}) {
      ASSERT_TRUE(bench.blobs->delete_blobs(bench.names()));
      bench.index = std::make_unique<Index>(*bench.blobs, *bench.log, kSmall);
      bench.blob_faults.fail_write(nth, nth % 2 == 0 ? MemoryFaults::Mode::before : MemoryFaults::Mode::after);
      while (bench.index->step().value_or(false)) {
      }
      if (crashes) {
        bench.blob_faults.crash();
        bench.index = std::make_unique<Index>(*bench.blobs, *bench.log, kSmall);
      }
      bench.expect_exact(301);
      bench.build();
      ASSERT_EQ(bench.parts(), whole) << nth;
      ASSERT_EQ(bench.index->status().repairs_done, 0u) << nth;
    }
  }
}

TEST(SubjectIndex, a_missing_damaged_or_misplaced_part_is_bypassed_and_rebuilt) {
  Indexed bench;
  bench.add(4400);
  bench.build();
  const auto whole = bench.parts();
  const std::uint64_t number = kSmall.part_of(key_of(person(5)), 4);
  const std::string name = part_name({4, 0}, number);
  Bytes flipped = whole.at(name);
  flipped[3] ^= 1;
  std::uint64_t repairs = 0;
  for (const auto& wrong : {std::optional<Bytes>(), {flipped}, {""}, {whole.at(part_name({4, 0}, number ^ 1))}}) {
    ASSERT_TRUE(bench.blobs->delete_blobs({&name, 1}));
    if (wrong) bench.put(name, *wrong);
    EXPECT_EQ(bench.found(5), bench.expected[5]);
    EXPECT_EQ(bench.index->status().repairs_waiting, 1u);
    bench.build();
    EXPECT_EQ(bench.index->status().repairs_done, ++repairs);
    EXPECT_EQ(bench.parts(), whole);
  }
}

TEST(SubjectIndex, a_merge_repairs_its_input_first) {
  Indexed bench;
  bench.add(2100);
  bench.build();
  ASSERT_TRUE(bench.blobs->delete_blobs(bench.names("3/")));
  bench.add(2100);
  bench.build();
  EXPECT_EQ(bench.index->status().repairs_done, 2u);
  EXPECT_EQ(bench.names("4/").size(), 256u);
  bench.expect_exact(7);
  EXPECT_EQ(bench.index->status().repairs_waiting, 0u);
}

TEST(SubjectIndex, damaged_progress_falls_back_to_the_older_one_and_then_to_a_rebuild) {
  Indexed bench;
  bench.add(2100);
  bench.build();
  const auto whole = bench.parts();
  for (const bool all : {false, true}) {
    bench.put(bench.names("state/").back(), "damaged");
    if (all) bench.put(bench.names("state/").front(), "damaged");
    bench.restart();
    bench.expect_exact();
    EXPECT_EQ(bench.index->status().unindexed_entries, all ? 2100u : 2100u - 2048);
    bench.build();
    EXPECT_EQ(bench.parts(), whole);
  }
}

TEST(SubjectIndex, the_index_of_another_history_is_not_used) {
  for (const auto& [size, folder] : {std::pair{2100u, ""}, {2100u, "3/"}, {900u, ""}}) {
    Indexed ours, other;
    ours.add(600), other.add(600);  // as after a restore, the two logs begin alike
    ours.add(size - 600, 2), other.add(1500, 3);
    ours.build(), other.build();
    for (const std::string& name : other.names(folder)) ours.put(name, other.get(name));
    ours.restart();
    ours.expect_exact(7);
    ours.add(3400, 2);
    ours.build();
    ours.expect_exact(7);
    EXPECT_EQ(ours.index->status().repairs_waiting, 0u);
    EXPECT_EQ(ours.parts().size(), (ours.log->size() / kTileWidth) * 16) << "nothing of the other index remains";
  }
}

TEST(SubjectIndex, an_overfull_part_stands_for_all_bundles) {
  Indexed bench;
  bench.add(4400);
  bench.restart({.base_bits = 0, .fan_bits = 1, .postings_max = 16});
  bench.build();
  const auto is_overfull = [](const auto& part) { return part.second[1] == 1; };
  ASSERT_TRUE(std::ranges::any_of(bench.parts(), is_overfull));
  bench.expect_exact(13);
  EXPECT_EQ(bench.index->status().repairs_waiting, 0u);
}

TEST(SubjectIndex, searches_are_exact_while_the_thread_merges) {
  Indexed bench;
  bench.add(9000);
  bench.index->start();
  while (bench.names("4/").size() < 512 || !bench.names("3/").empty()) ASSERT_EQ(bench.found(5), bench.expected[5]);
  const Index::Status status = bench.index->status();
  EXPECT_EQ(status.repairs_waiting + status.repairs_done, 0u) << "a run that a merge deleted is not damage";
}

TEST(SubjectIndex, no_folder_grows_large) {
  const Shape shape;
  ASSERT_EQ(shape.bundles(kLevels - 1), 1u << kOffsetBits);
  std::map<std::string, std::set<std::string>> folders;
  const auto add = [&](subjects::Run run, std::uint64_t part) {
    const std::string name = part_name(run, part);
    for (std::size_t at = 0; at < name.size();) {
      const std::size_t next = std::min(name.find('/', at), name.size()) + 1;
      folders[name.substr(0, at)].insert(name.substr(at, next - at));
      at = next;
    }
  };
  for (std::uint64_t number = 0; number < 12'000; ++number) add({4, number}, 0);  // ten years at 10,000 a second
  for (std::uint64_t part = 0; part < shape.parts(4); part += part < 2048 ? 1 : 64) add({4, 0}, part);
  for (const auto& [folder, names] : folders) EXPECT_LE(names.size(), 1024u) << folder;
  EXPECT_EQ(part_name({3, 123'456}, 8191), "subject-index/3/7/123456-8191") << "a temporary run has no folder";
}

}  // namespace
}  // namespace holdfast::evidence::subjects
