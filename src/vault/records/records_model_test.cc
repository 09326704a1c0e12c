// Keyed rows, references and indexes against a model, with failed writes, crashes, erasures and expiry.
#include <algorithm>
#include <map>
#include <set>

#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/engines_test.h"

namespace holdfast::vault {
namespace {

class RecordsModel : public EnginesTest {
 protected:
  static constexpr FieldTag kTopic = 1, kOther = 2, kPadding = 3;
  static constexpr Retention kPosts{7, std::chrono::hours(10)};
  struct Post {
    std::string topic, other;
    UnixMillis deposited = 0;
    bool operator==(const Post& that) const { return topic == that.topic && other == that.other; }
  };
  using Posts = std::map<std::pair<std::string, std::string>, Post>;

  void declare() {
    RecordIndex index{"posts.by-topic",
                      "topic",
                      {{IndexTerm::Kind::field, kTopic, [](ByteView value) { return std::vector{Bytes(value)}; }}}};
    index.sort = [](const Record&) { return std::int64_t{0}; };
    ASSERT_TRUE(vault->queries().set_schema({{{kPosts, {{kOther, OnErasure::remove, "other"}}, {index}}}}));
    maintain();
  }
  void maintain() {
    vault->queries().maintain_records([] { return false; }, [](CollectionId, const Subject&) {});
    ASSERT_EQ(vault->queries().record_index_status().problem, "");
  }
  static Record record_for(const Post& post) {
    // Posts of one topic fill chunks quickly, and those of the other fit into a head.
    Record out = record_of({{kTopic, post.topic}, {kPadding, Bytes(post.topic == "a" ? 1200 : 9, 'x')}});
    if (!post.other.empty()) out.set(kOther, "s" + post.other);
    return out;
  }
  /// Creates, replaces or, without `post`, removes.
  Result<void> write(const std::string& id, const std::string& key, const std::optional<Post>& post) {
    HF_TRY(Subject owner, vault->open_or_create(id));
    HF_TRY(Draft change, vault->drafts().begin(std::move(owner)));
    const auto record = post ? std::optional(record_for(*post)) : std::nullopt;
    const auto changed = vault->drafts().change_row(
        change, kPosts, key, [&](const Record&) -> Result<std::optional<Record>> { return record; });
    if (!changed && (!record || !is_without_record(changed.error()))) return std::unexpected<Error>(changed.error());
    if (!changed && record) HF_CHECK(vault->drafts().append(change, kPosts, std::vector<Row>{{key, *record}}));
    return vault->drafts().commit(std::move(change));
  }
  std::optional<Post> stored(const std::string& id, const std::string& key) {
    const auto row = vault->records().read_row(subject(id), kPosts, key);
    if (!row) return std::nullopt;
    const Bytes* const other = row->record.find(kOther);
    return Post{*row->record.find(kTopic), other ? other->substr(1) : "", row->deposited};
  }
  void erase_person(const std::string& id, Posts& model) {
    const auto erasure = vault->lifecycle().begin_erasure(subject(id));
    ASSERT_TRUE(erasure && vault->lifecycle().finish_erasures({&*erasure, 1}));
    std::erase_if(model, [&](const auto& each) { return each.first.first == id || each.second.other == id; });
  }
  void expect_equal(const Posts& model) {
    for (const auto& [name, post] : model) ASSERT_EQ(stored(name.first, name.second), post) << name.second;
    for (const std::string topic : {"a", "b"}) {
      const Selection selection{
          "posts.by-topic", false, {{topic}}, [](const Pseudonym&, std::span<const Referenced>) { return true; }};
      std::multiset<std::pair<std::string, std::string>> expected, found;
      for (const auto& [name, post] : model) {
        if (post.topic == topic) expected.insert(name);
      }
      for (std::optional<Bytes> after = Bytes(); after;) {
        const auto page = vault->queries().query(selection, *after, 7);
        ASSERT_TRUE(page) << page.error().text();
        for (const FoundRecord& each : page->records) found.emplace(each.subject_id, each.key);
        after = page->next;
      }
      ASSERT_EQ(found, expected);
      maintain();  // The filter here does not know who is erased, so the count needs the cleanup.
      ASSERT_EQ(vault->queries().count(selection, 10'000).value(), expected.size());
    }
  }
  std::size_t items_with(const LockerId& locker, ByteView prefix) {
    std::size_t count = 0;
    EXPECT_TRUE(
        store->scan(storage::Shelf::records, locker, prefix, {}, [&](ByteView, ByteView) { return ++count > 0; }));
    return count;
  }
  static constexpr LockerId kEntries{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}};
};

INSTANTIATE_TEST_SUITE_P(Engines, RecordsModel, ::testing::Bool(), engine_name);

TEST_P(RecordsModel, agrees_after_failed_writes_crashes_erasures_and_expiry) {
  declare();
  std::mt19937_64 random(printed_seed());
  const auto person = [&] { return "p" + std::to_string(random() % 4); };
  Posts model;
  for (int step = 1; step <= 1500 && !HasFatalFailure(); ++step) {
    const std::pair name(person(), std::to_string(random() % 60));
    std::optional<Post> post = Post{random() % 2 == 0 ? "a" : "b", random() % 2 == 0 ? person() : ""};
    if (random() % 5 == 0) post.reset();
    const bool crashes = random() % (GetParam() ? 300 : 8) == 0;  // RocksDB only restarts.
    if (crashes)
      faults.fail_write(1 + random() % 3,
                        random() % 2 == 0 ? storage::MemoryFaults::Mode::before : storage::MemoryFaults::Mode::after,
                        100);
    const auto written = write(name.first, name.second, post);
    if (crashes) {
      faults.fail_write(1, storage::MemoryFaults::Mode::before, 0);
      faults.crash();
      restart();
      declare();
    }
    const auto now = stored(name.first, name.second);
    const auto before = model.contains(name) ? std::optional(model[name]) : std::nullopt;
    ASSERT_TRUE(now == post || (!written && now == before)) << step;
    model.erase(name);
    if (now) model[name] = *now;
    if (step % 370 == 0) erase_person(person(), model);
    if (step % 50 != 0) continue;
    clock.advance(std::chrono::hours(1));
    std::erase_if(model, [&](const auto& each) { return each.second.deposited <= clock.now() - 36'000'000; });
    if (step % 150 == 0) sweep(kPosts);
    expect_equal(model);
  }
  clock.advance(std::chrono::hours(11));
  sweep(kPosts);
  for (const std::string_view prefix : {"p", "q", "r", "e"}) EXPECT_EQ(items_with(kEntries, prefix), 0u) << prefix;
  for (const std::string_view prefix : {"k", "d", "c", "f", "\xff"})
    EXPECT_EQ(items_with(vault->locker_of("p1"), prefix), 0u) << prefix;
}

TEST_P(RecordsModel, rows_of_an_earlier_release_are_found_before_and_after_a_sweep_lists_them) {
  for (int n = 0; n < 200; ++n) ASSERT_TRUE(write("ada", std::to_string(n * 37 % 200), Post{"a", ""}));
  const LockerId locker = vault->locker_of("ada");
  const std::size_t listed = items_with(locker, "k");
  ASSERT_GT(listed, 100u);
  storage::LockerChange change{storage::Shelf::records, locker, storage::kAnyVersion, {}, {}};
  for (const std::string_view prefix : {"d", "k"}) {
    ASSERT_TRUE(store->scan(change.shelf, locker, prefix, {},
                            [&](ByteView key, ByteView) { return change.deletes.emplace_back(key), true; }));
  }
  ASSERT_TRUE(store->apply({&change, 1}).front());
  for (int pass = 0; pass < 2; ++pass) {
    for (int n = 0; n < 201; ++n) ASSERT_EQ(stored("ada", std::to_string(n)).has_value(), n < 200) << n;
    sweep(kPosts);
    EXPECT_EQ(items_with(locker, "k"), listed);
  }
}

TEST_P(RecordsModel, a_hold_keeps_a_reference_until_it_is_erased) {
  ASSERT_TRUE(vault->queries().set_schema({{{kPosts, {{kOther, OnErasure::keep, "other"}}, {}}}}));
  ASSERT_TRUE(write("accused", "own", Post{"a", ""}) && write("reporter", "report", Post{"b", "accused"}));
  const Erasure erasure = vault->lifecycle().begin_erasure(subject("accused")).value();
  int recorded = 0;
  const auto place = [&] {
    return vault->lifecycle()
        .place_hold(erasure, {kPosts, std::chrono::hours(2), {kOther}},
                    [&](const Hold&) { return ++recorded, Result<void>(); })
        .value();
  };
  const Hold hold = place().value_or(Hold());
  EXPECT_EQ(place().value_or(Hold()).id, hold.id);
  EXPECT_EQ(recorded, 1);
  EXPECT_EQ(hold.records, 2u);
  ASSERT_TRUE(vault->lifecycle().finish_erasures({&erasure, 1}));
  maintain();
  EXPECT_EQ(stored("reporter", "report"), (Post{"b", "accused"}));
  const Subject opened = std::move(vault->open(hold.id).value());
  EXPECT_TRUE(vault->records().read_row(opened, kPosts, "own") && vault->lifecycle().read_hold(opened));
  clock.advance(std::chrono::hours(2));
  EXPECT_FALSE(vault->lifecycle().read_hold(opened));
  const Erasure end = vault->lifecycle().begin_erasure(opened).value();
  ASSERT_TRUE(vault->lifecycle().finish_erasures({&end, 1}));
  EXPECT_EQ(stored("reporter", "report"), std::nullopt);
  maintain();
  EXPECT_EQ(items_with(kEntries, "r"), 0u);
}

/// One person's small rows, in the order of their deposit.
class EventsModel : public EnginesTest {
 protected:
  static constexpr Retention kEvents{kViews, std::chrono::hours(10)};
  struct Event {
    Bytes key;
    Record record;
    UnixMillis deposited = 0;
    bool operator==(const Event&) const = default;
  };
  using Events = std::vector<Event>;

  Row choose_row(const Events& events) {
    const auto tag = static_cast<FieldTag>(1 + random() % 3);
    Row row{std::to_string(has_random_keys ? random() % 1'000'000 : ++last_key),
            record_of({{tag, Bytes(1 + random() % (random() % 20 == 0 ? 900 : 90), 'v')}})};
    if (!removed.empty() && random() % 20 == 0) row.key = removed;
    if (events.empty() || random() % 6 != 0) return row;
    const Event& known = events[choose_position(events)];
    return {known.key, random() % 2 == 0 ? known.record : row.record};
  }
  std::size_t choose_position(const Events& events) {
    return events.size() - 1 - (random() % 2 == 0 ? random() % 4 : random()) % events.size();
  }
  void append_some(Draft& change, Events& events) {
    std::vector<Row> added(random() % 8 == 0 ? 2 + random() % 8 : 1);
    std::vector<AppendOutcome> expected;
    for (Row& row : added) {
      row = choose_row(events);
      if (const auto known = std::ranges::find(events, row.key, &Event::key); known != events.end()) {
        expected.push_back(known->record == row.record ? AppendOutcome::unchanged : AppendOutcome::exists);
        continue;
      }
      expected.push_back(AppendOutcome::appended);
      events.push_back({row.key, row.record, clock.now()});
      positions.erase(row.key);
    }
    ASSERT_EQ(vault->drafts().append(change, kEvents, added), expected);
  }
  void change_one(Draft& change, Events& events) {
    const auto event = events.begin() + static_cast<std::ptrdiff_t>(choose_position(events));
    const auto next = random() % 2 == 0 ? std::optional(choose_row({}).record) : std::nullopt;
    ASSERT_TRUE(vault->drafts().change_row(change, kEvents, event->key, [&](const Record& held) {
      EXPECT_EQ(held, event->record);
      return Result<std::optional<Record>>(next);
    }));
    if (next) {
      event->record = *next;
    } else {
      removed = event->key;
      events.erase(event);
    }
  }
  /// Commits a draft of one or more changes. On the memory engine, a crash undoes some commits.
  void write() {
    const DraftRequest request{"ada", true, std::vector<Target>(random() % 2, {kViews, true})};
    Draft change = std::move(vault->drafts().begin({&request, 1}).front()).value();
    const bool crashes = !GetParam() && random() % 20 == 0;
    Events lost = crashes ? model : Events();
    Events& events = crashes ? lost : model;
    do {
      (events.empty() || random() % 8 != 0) ? append_some(change, events) : change_one(change, events);
    } while (random() % 4 == 0);
    if (crashes && change.empty()) return;
    if (crashes) faults.fail_write(1, storage::MemoryFaults::Mode::after);
    ASSERT_EQ(vault->drafts().commit(std::move(change)).has_value(), !crashes);
    if (!crashes) return;
    faults.crash();
    restart();
  }
  /// A cursor is a row's position, and an ETag is a hash of an Event. Neither may change while the row stays.
  void expect_equal() {
    const Subject ada = subject("ada");
    Events forwards, backwards;
    ASSERT_TRUE(vault->records().read_rows(ada, kEvents, [&](const StoredRow& row) {
      return forwards.push_back({Bytes(row.key), row.record, row.deposited}), true;
    }));
    ASSERT_TRUE(forwards == model);
    ASSERT_TRUE(vault->records().read_newest(ada, kEvents, {}, [&](const StoredRow& row, const RowPosition& at) {
      const RowPosition first = positions.emplace(row.key, at).first->second;
      EXPECT_TRUE(first.chunk == at.chunk && first.row == at.row) << row.key;
      return backwards.push_back({Bytes(row.key), row.record, row.deposited}), true;
    }));
    ASSERT_TRUE(std::equal(backwards.rbegin(), backwards.rend(), model.begin(), model.end()));
    if (model.empty()) return;
    const Event& event = model[choose_position(model)];
    ASSERT_EQ(vault->records().read_row(ada, kEvents, event.key).value().version,
              Records::row_version(ada, kViews, event.key, event.deposited, event.record));
  }

  std::mt19937_64 random{printed_seed()};
  Events model;
  std::map<Bytes, RowPosition> positions;
  std::uint64_t last_key = 1'000'000;
  bool has_random_keys = false;
  Bytes removed;
};

INSTANTIATE_TEST_SUITE_P(Engines, EventsModel, ::testing::Bool(), engine_name);

TEST_P(EventsModel, agrees_across_spills_with_ascending_and_random_keys_and_the_older_layout) {
  int spills = 0, without_head = 0, with_fingerprints = 0;
  for (int step = 1; step <= 1000 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    has_random_keys = step / 150 % 2 == 0;
    const std::size_t before = rows_in_head("ada");
    write();
    with_fingerprints += item("ada", fingerprints_item(kViews)).empty() ? 0 : 1;
    if (rows_in_head("ada") == 0 && before > 0 && ++spills % 8 == 0) {
      delete_items("ada", {head_item(kViews), fingerprints_item(kViews)});  // Earlier releases wrote neither.
      ++without_head;
    }
    clock.advance(std::chrono::minutes(step == 700 ? 600 : random() % 7));
    std::erase_if(model, [&](const Event& event) { return event.deposited <= clock.now() - 36'000'000; });
    if (step % 70 == 0) sweep(kEvents);
    if (step % 400 == 0) restart();
    if (step % 8 == 0) expect_equal();
  }
  EXPECT_GT(without_head, 10);
  EXPECT_GT(with_fingerprints, 100);
  clock.advance(kEvents.keep);
  sweep(kEvents);
  EXPECT_TRUE(items(vault->locker_of("ada")).empty());
}

TEST_P(EventsModel, a_key_is_found_while_its_row_stays_and_leaves_nothing_afterwards) {
  const Row small{"1", record_of({{1, "v"}})};
  const auto fill_chunk = [&](Draft& change, int key) {
    const Row large{std::to_string(key), record_of({{1, Bytes(kChunkBytes, 'v')}})};
    ASSERT_TRUE(vault->drafts().append(change, kEvents, {&large, 1}));
  };
  Draft first = draft("ada");
  fill_chunk(first, 9);
  ASSERT_TRUE(vault->drafts().append(first, kEvents, {&small, 1}) && vault->drafts().commit(std::move(first)));
  clock.advance(kEvents.keep);
  // This draft appends the expired key to the same chunk again, and removes a row from a chunk that it has closed.
  Draft second = draft("ada");
  ASSERT_EQ(vault->drafts().append(second, kEvents, {&small, 1}), std::vector{AppendOutcome::appended});
  for (int key = 2; key < 8; ++key) fill_chunk(second, key);
  ASSERT_TRUE(vault->drafts().change_row(second, kEvents, "3", [](const Record&) { return std::optional<Record>(); }));
  ASSERT_TRUE(vault->drafts().commit(std::move(second)));
  EXPECT_EQ(sweep(kEvents), 2u);
  EXPECT_TRUE(vault->records().read_row(subject("ada"), kEvents, small.key));
  clock.advance(kEvents.keep);
  sweep(kEvents);
  EXPECT_TRUE(items(vault->locker_of("ada")).empty());
}

}  // namespace
}  // namespace holdfast::vault
