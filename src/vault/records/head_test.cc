// Heads under damage, concurrent writers and readers, and at the end of their rows' life.
#include <algorithm>
#include <atomic>
#include <thread>

#include "vault/records/answers.h"
#include "vault/records/engines_test.h"

namespace holdfast::vault {
namespace {

class Heads : public EnginesTest {
 protected:
  static constexpr Retention kOneHour{kViews, std::chrono::hours(1)};

  static Row event(std::size_t number, std::size_t bytes = 40) {
    return {std::to_string(number), record_of({{1, Bytes(bytes, 'v')}})};
  }
  /// Commits each event by itself.
  void add(std::string_view id, std::size_t first, std::size_t end, std::size_t bytes = 40) {
    for (std::size_t n = first; n < end; ++n)
      ASSERT_EQ(append(id, {event(n, bytes)}), std::vector{AppendOutcome::appended}) << n;
  }
  /// The keys must be consecutive numbers from `first`.
  std::size_t count_rows(std::string_view id, std::size_t first = 0) {
    const auto found = rows(id);
    EXPECT_TRUE(found) << found.error().text();
    if (!found) return 0;
    for (const Row& row : *found) EXPECT_EQ(row.key, std::to_string(first++));
    return found->size();
  }
  Result<RowOutcome> replace(Draft& change, const Row& row) {
    return vault->drafts().change_row(change, long_kept(kViews), row.key,
                                      [&](const Record&) -> Result<std::optional<Record>> { return row.record; });
  }
  void expect_corrupt(std::string_view id) {
    const auto is_corrupt = [](const auto& result) { return !result && result.error().code == Code::corrupt; };
    const auto any = [](const auto&...) { return true; };
    EXPECT_TRUE(is_corrupt(rows(id)));
    EXPECT_TRUE(is_corrupt(vault->records().read_row(subject(id), kOneHour, "0")));
    EXPECT_TRUE(is_corrupt(vault->records().read_newest(subject(id), kOneHour, {}, any)));
    EXPECT_TRUE(is_corrupt(vault->records().read_all(subject(id), any, any))) << "an export";
    EXPECT_TRUE(is_corrupt(append(id, {event(999, kHeadBytes)}))) << "a spill must not hide the damage";
  }

  const Bytes head_key = head_item(kViews), tail_key = chunk_item(kViews, kTail);
};

INSTANTIATE_TEST_SUITE_P(Engines, Heads, ::testing::Bool(), engine_name);

TEST_P(Heads, most_appends_write_only_a_small_head) {
  std::size_t spills = 0;
  for (std::size_t n = 0; n < 200; ++n) {
    const Bytes tail = item("ada", tail_key);
    add("ada", n, n + 1);
    const bool has_spilt = item("ada", tail_key) != tail;
    ASSERT_EQ(rows_in_head("ada") == 0, has_spilt);
    ASSERT_LT(item("ada", head_key).size(), kHeadBytes + 128);
    spills += has_spilt ? 1 : 0;
  }
  EXPECT_LE(spills, 25u);
  EXPECT_EQ(count_rows("ada"), 200u);
}

TEST_P(Heads, chunks_stay_small_if_a_change_follows_each_append) {
  for (std::size_t n = 0; n < 500; ++n) {
    add("ada", n, n + 1);
    Draft change = draft("ada");
    ASSERT_TRUE(replace(change, event(n, 41)) && vault->drafts().commit(std::move(change)));
  }
  for (const storage::Item& each : items(vault->locker_of("ada")))
    EXPECT_LT(each.value.size(), kChunkBytes + kHeadBytes);
  EXPECT_EQ(count_rows("ada"), 500u);
}

TEST_P(Heads, every_number_of_chunks_is_read_and_searched) {
  // A page of a read and the fingerprints both end at 64 chunks. Descending keys make each append search.
  std::vector<Row> all;
  for (std::size_t chunks = 0; chunks < 67; ++chunks) {
    for (const std::size_t bytes : {std::size_t{1}, std::size_t{2}, kChunkBytes}) {
      all.push_back(event(999 - all.size(), bytes));
      ASSERT_EQ(append("ada", {all.back()}), std::vector{AppendOutcome::appended});
      if (chunks > 3 && chunks < 62) continue;
      ASSERT_TRUE(std::ranges::equal(rows("ada").value(), all, {}, &Row::key, &Row::key)) << chunks;
      ASSERT_EQ(append("ada", all), std::vector(all.size(), AppendOutcome::unchanged));
      ASSERT_EQ(append("ada", {all[all.size() / 2]}), std::vector{AppendOutcome::unchanged});
    }
    ASSERT_EQ(read_chunk_header({}, tail_key, item("ada", tail_key)).value().number, chunks);
  }
}

TEST_P(Heads, a_damaged_swapped_or_outdated_item_is_corrupt) {
  add("bob", 0, 3);
  add("ada", 0, 3);
  ASSERT_TRUE(append("ada", {event(0)}, 5));
  const Bytes old_head = item("ada", head_key), old_tail = item("ada", tail_key);
  add("ada", 3, 15);
  ASSERT_GT(rows_in_head("ada"), 0u);
  const Bytes head = item("ada", head_key), tail = item("ada", tail_key);
  std::vector<storage::Item> faulty{{head_key, old_head},
                                    {head_key, item("bob", head_key)},
                                    {head_key, item("ada", head_item(5))},
                                    {head_key, tail},
                                    {head_key, ""},
                                    {tail_key, old_tail},
                                    {tail_key, item("bob", tail_key)},
                                    {tail_key, item("ada", chunk_item(5, kTail))},
                                    {tail_key, head},
                                    {tail_key, ""}};
  for (std::size_t at = 0; at < 64; ++at) {
    for (storage::Item each : {storage::Item{head_key, head}, storage::Item{tail_key, tail}}) {
      each.value[at] = static_cast<char>(each.value[at] ^ 1);
      faulty.push_back(std::move(each));
    }
  }
  for (std::size_t n = 0; n < faulty.size() && !HasFailure(); ++n) {
    SCOPED_TRACE(n);
    overwrite(vault->locker_of("ada"), faulty[n].key, faulty[n].value);
    expect_corrupt("ada");
    overwrite(vault->locker_of("ada"), faulty[n].key, faulty[n].key == head_key ? head : tail);
  }
  EXPECT_EQ(count_rows("ada"), 15u);
}

TEST_P(Heads, a_head_without_its_tail_is_corrupt) {
  add("ada", 0, 3);
  delete_items("ada", {tail_key});
  EXPECT_EQ(rows("ada").error().slug, "vault.chunk.gap");
  EXPECT_EQ(append("ada", {event(9, kHeadBytes)}).error().slug, "vault.chunk.gap");
}

TEST_P(Heads, an_overtaken_draft_is_stale) {
  // Both writers stay in the head, spill it, or close chunks. The other one comes before any step of the draft.
  const std::vector<std::size_t> sizes{10, 200, kChunkBytes};
  for (std::size_t n = 0; n < 108; ++n) {
    const std::size_t own = sizes[n % 3], other = sizes[n / 3 % 3], moment = n / 9 % 4, history = n / 36 * 2;
    const std::string id = std::to_string(n);
    SCOPED_TRACE(::testing::Message() << own << " " << other << " " << moment << " " << history);
    add(id, 0, history / 2, history > 2 ? kChunkBytes : 10);
    add(id, history / 2, history);
    const DraftRequest request{id, true, {{kViews, true}}};
    Draft change = std::move(vault->drafts().begin({&request, 1}).front()).value();
    const std::vector<std::vector<Row>> steps{
        {event(90, own)}, {event(80, own)}, {event(70, own), event(71)}, {event(60), event(61)}};
    Result<void> result;
    for (std::size_t step = 0; step < steps.size() && result; ++step) {
      if (step == moment) add(id, history, history + 5, other);
      result = [&]() -> Result<void> {
        HF_CHECK(vault->drafts().append(change, long_kept(kViews), steps[step]));
        HF_CHECK(vault->drafts().read_row(change, long_kept(kViews), "90"));
        return {};
      }();
    }
    if (result) result = vault->drafts().commit(std::move(change));
    ASSERT_FALSE(result);
    EXPECT_TRUE(is_overtaken(result.error())) << result.error().text();
    EXPECT_EQ(count_rows(id), history + 5);
  }
}

TEST_P(Heads, readers_miss_and_repeat_no_row_during_spills) {
  constexpr std::size_t kRows = 600;
  add("ada", 0, 1);
  const Subject ada = subject("ada");
  std::atomic<std::size_t> acknowledged = 1;
  const auto read_pages = [&](std::size_t known) {
    RowRange range;
    std::vector<std::size_t> keys;
    const auto take = [&](const StoredRow& row, const RowPosition& position) {
      keys.push_back(std::stoul(Bytes(row.key)));
      range.older_than = position;
      return keys.size() % 2 != 0;
    };
    for (int page = 0; page < 3; ++page)
      ASSERT_TRUE(vault->records().read_newest(ada, kOneHour, RowRange(range), take));
    ASSERT_GE(keys.at(0) + 1, known);
    ASSERT_EQ(keys.size(), std::min<std::size_t>(6, keys[0] + 1));
    for (std::size_t i = 0; i < keys.size(); ++i) ASSERT_EQ(keys[i], keys[0] - i);
  };
  const auto keep_reading = [&](const std::function<void(std::size_t)>& check) {
    while (acknowledged < kRows) check(acknowledged);
  };
  const std::jthread pages(keep_reading, read_pages);
  const std::jthread scans(keep_reading, [&](std::size_t known) { EXPECT_GE(count_rows("ada"), known); });
  const std::jthread lookups(keep_reading, [&](std::size_t known) {
    EXPECT_TRUE(vault->records().read_row(ada, kOneHour, std::to_string(known - 1)));
  });
  for (; acknowledged < kRows; ++acknowledged) add("ada", acknowledged, acknowledged + 1, 300);
}

TEST_P(Heads, rows_in_a_head_outlive_the_tail_and_expire_on_time) {
  for (std::size_t n = 0; n < 3; ++n) {
    for (const char* const id : {"ada", "bob"}) add(id, n, n + 1);
    clock.advance(std::chrono::minutes(25));
  }
  ASSERT_EQ(rows_in_head("ada"), 2u);
  clock.advance(std::chrono::minutes(10));
  EXPECT_EQ(vault->records().holders(kOneHour, std::nullopt, 9).value().found.size(), 2u);
  EXPECT_FALSE(vault->records().read_row(subject("ada"), kOneHour, "1"));
  EXPECT_EQ(sweep(kOneHour), 4u);
  EXPECT_EQ(count_rows("ada", 2), 1u);
  add("ada", 3, 4);
  ASSERT_EQ(rows_in_head("ada"), 1u);
  clock.advance(std::chrono::hours(1));
  EXPECT_EQ(sweep(kOneHour), 3u);
  EXPECT_TRUE(items(vault->locker_of("ada")).empty());
}

TEST_P(Heads, a_hold_keeps_the_rows_of_an_erased_head) {
  add("ada", 0, 3);
  ASSERT_EQ(rows_in_head("ada"), 2u);
  const Erasure erasure = vault->lifecycle().begin_erasure(subject("ada")).value();
  const auto placed = vault->lifecycle().place_hold(erasure, {kOneHour, std::chrono::hours(1), {}},
                                                    [](const Hold&) { return Result<void>(); });
  const Hold hold = placed.value().value_or(Hold());
  ASSERT_TRUE(vault->lifecycle().finish_erasures({&erasure, 1}));
  EXPECT_TRUE(items(erasure.locker).empty());
  EXPECT_EQ(hold.records, 3u);
  EXPECT_EQ(count_rows(hold.id), 3u);
}

TEST_P(Heads, a_rewrite_reaches_a_field_that_only_the_head_has) {
  add("ada", 0, 1);
  ASSERT_TRUE(append("ada", {{"1", record_of({{2, "dropped"}})}}));
  ASSERT_EQ(rows_in_head("ada"), 1u);
  const Record rewritten = event(0).record;
  Draft change = draft("ada");
  ASSERT_TRUE(vault->drafts().rewrite(change, kViews, [&](const Record&) -> const Record& { return rewritten; }));
  ASSERT_TRUE(vault->drafts().commit(std::move(change)));
  EXPECT_EQ(count_rows("ada"), 2u);
  EXPECT_EQ(rows("ada").value().back().record, rewritten);
}

TEST_P(Heads, a_part_stores_the_outcomes_of_its_committed_drafts_for_a_day) {
  const std::vector<SubjectOutcomes> outcomes{{0, "erasing"}, {1, "overtaken"}, {2, "applied"}, {3, "unchanged"}};
  ASSERT_TRUE(vault->answers().remember_batch("key", {}));
  std::vector<Draft> drafts;
  for (const auto& [line, id] : outcomes) {
    add(id, 0, 1);
    drafts.push_back(draft(id));
    ASSERT_TRUE(vault->drafts().append(drafts.back(), kOneHour, std::vector{event(id == "unchanged" ? 0 : 1)}));
  }
  add("overtaken", 1, 2);
  const Erasure erasure = vault->lifecycle().begin_erasure(subject("erasing")).value();
  const auto results = vault->answers().commit_part(std::move(drafts), "key", {}, outcomes);
  ASSERT_TRUE(!results[0] && !results[1] && results[2] && results[3]);
  ASSERT_TRUE(vault->lifecycle().finish_erasures({&erasure, 1}));
  restart();
  const auto recalled = [&] {
    std::vector<Bytes> out;
    const auto parts = vault->answers().recall_parts("key", {}).value();
    for (const auto& [line, id] : outcomes) {
      const auto own = vault->answers().recall(subject(id), "key").value();
      if (own) out.push_back(own->answer);
      const auto shared = std::ranges::find(parts, line, &SubjectOutcomes::first_line);
      if (shared != parts.end()) out.push_back(shared->outcomes);
    }
    return out;
  };
  clock.advance(kIdempotencyKept - std::chrono::hours(1));
  sweep(long_kept(kViews));
  EXPECT_EQ(recalled(), (std::vector<Bytes>{"applied", "unchanged"}));
  clock.advance(std::chrono::hours(2));
  sweep(long_kept(kViews));
  EXPECT_TRUE(recalled().empty());
}

}  // namespace
}  // namespace holdfast::vault
