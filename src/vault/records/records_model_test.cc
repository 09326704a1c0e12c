// Keyed rows, references and indexes against a model, with failed writes, crashes, erasures and expiry.
#include <map>
#include <set>

#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

class RecordsModel : public VaultTest {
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
    Record out = record_of({{kTopic, post.topic}, {kPadding, Bytes(900, 'x')}});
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
    if (!changed && (!record || !is_without_record(changed.error()))) return tl::unexpected<Error>(changed.error());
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
  void sweep_all() {
    auto piece = vault->lifecycle().prepare_sweep({&kPosts, 1}, std::nullopt, 100);
    ASSERT_TRUE(piece && piece->failed.empty());
    for (const auto& result : vault->drafts().commit(std::move(piece->drafts))) ASSERT_TRUE(result);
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

TEST_F(RecordsModel, agrees_after_failed_writes_crashes_erasures_and_expiry) {
  declare();
  std::mt19937_64 random(printed_seed());
  const auto person = [&] { return "p" + std::to_string(random() % 4); };
  Posts model;
  for (int step = 1; step <= 1500 && !HasFatalFailure(); ++step) {
    const std::pair name(person(), std::to_string(random() % 60));
    std::optional<Post> post = Post{random() % 2 == 0 ? "a" : "b", random() % 2 == 0 ? person() : ""};
    if (random() % 5 == 0) post.reset();
    const bool crashes = random() % 8 == 0;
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
    if (step % 150 == 0) sweep_all();
    expect_equal(model);
  }
  clock.advance(std::chrono::hours(11));
  sweep_all();
  for (const std::string_view prefix : {"p", "q", "r", "e"}) EXPECT_EQ(items_with(kEntries, prefix), 0u) << prefix;
  for (const std::string_view prefix : {"k", "d", "c"})
    EXPECT_EQ(items_with(vault->locker_of("p1"), prefix), 0u) << prefix;
}

TEST_F(RecordsModel, rows_of_an_earlier_release_are_found_before_and_after_a_sweep_lists_them) {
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
    sweep_all();
    EXPECT_EQ(items_with(locker, "k"), listed);
  }
}

TEST_F(RecordsModel, a_hold_keeps_a_reference_until_it_is_erased) {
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

}  // namespace
}  // namespace holdfast::vault
