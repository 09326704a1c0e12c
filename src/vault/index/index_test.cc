#include <algorithm>
#include <map>
#include <set>
#include <thread>

#include "storage/rocksdb/store.h"
#include "storage/scratch_test.h"
#include "vault/index/free_values.h"
#include "vault/index/lookup_index.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

constexpr FieldTag kEmail = 0x656d, kHandle = 0x6861;

std::string lower(ByteView value) {
  std::string out(value);
  std::ranges::transform(out, out.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return out;
}

class IndexTest : public VaultTest {
 protected:
  static constexpr Retention kKept{kProfile, std::chrono::hours(24 * 365)};

  static Lookup by(FieldTag field, bool unique = false, std::string how = "lower") {
    return {kKept, field, field == kEmail ? "profile.email" : "profile.handle", unique, std::move(how), lower};
  }
  void find_by(std::vector<Lookup> lookups) { ASSERT_TRUE(vault->lookups().find_by(std::move(lookups))); }

  Result<PutOutcome> deposit(std::string_view id, const Record& record) {
    HF_TRY(Subject opened, vault->open_or_create(id));
    HF_TRY(Draft draft, vault->drafts().begin(std::move(opened)));
    HF_TRY(const PutOutcome outcome, vault->drafts().put(draft, kKept, record));
    HF_CHECK(vault->drafts().commit(std::move(draft)));
    return outcome;
  }
  Result<Found> find(FieldTag field, std::string_view value) {
    const Wanted wanted{kProfile, field, value};
    return vault->lookups().find({&wanted, 1});
  }
  /// The id that is found, or the error's slug.
  std::string who(FieldTag field, std::string_view value) {
    const auto found = find(field, value);
    return found ? found->id : std::string(found.error().slug);
  }
  void erase(std::string_view id) {
    const auto begun = vault->lifecycle().begin_erasure(*vault->open(id));
    ASSERT_TRUE(begun);
    ASSERT_TRUE(vault->lifecycle().finish_erasures({&*begun, 1}));
  }
  void sweep() {
    auto piece = vault->lifecycle().prepare_sweep({&kKept, 1}, {}, 1000);
    ASSERT_TRUE(piece);
    for (const auto& done : vault->drafts().commit(std::move(piece->drafts))) ASSERT_TRUE(done) << done.error().text();
  }
  /// Entries of the index, beside what says that it is whole.
  std::size_t entries() {
    const auto all = items(kIndex);
    return static_cast<std::size_t>(
        std::ranges::count_if(all, [](const auto& item) { return item.key[0] == 'b' || item.key[0] == 'f'; }));
  }
  static constexpr LockerId kIndex{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}};
};

TEST_F(IndexTest, FindsByWhatIsHeldNow) {
  find_by({by(kEmail), by(kHandle)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "Ada@Example.com"}, {kHandle, "ada"}})));
  EXPECT_EQ(who(kEmail, "ada@example.COM"), "ada");
  EXPECT_EQ(who(kHandle, "ada@example.com"), "vault.find.none") << "one field's values are not another's";
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "new@example.com"}, {kHandle, "ada"}})));
  EXPECT_EQ(who(kEmail, "ada@example.com"), "vault.find.none");
  EXPECT_EQ(who(kEmail, "new@example.com"), "ada");
  restart();
  find_by({by(kEmail), by(kHandle)});
  EXPECT_EQ(who(kEmail, "new@example.com"), "ada");
  EXPECT_EQ(who(kHandle, "ADA"), "ada");
}

TEST_F(IndexTest, SeveralWithTheSameAreToldApartByAnotherField) {
  find_by({by(kEmail), by(kHandle)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "both@example.com"}, {kHandle, "ada"}})));
  ASSERT_TRUE(deposit("bob", record_of({{kEmail, "BOTH@example.com"}, {kHandle, "bob"}})));
  EXPECT_EQ(who(kEmail, "both@example.com"), "vault.find.several");
  const std::vector<Wanted> both{{kProfile, kEmail, "both@example.com"}, {kProfile, kHandle, "bob"}};
  const auto found = vault->lookups().find(both);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->id, "bob");
  EXPECT_EQ(found->deposited.size(), 2u);
}

TEST_F(IndexTest, UniqueIsRefusedUntilItIsFree) {
  find_by({by(kEmail, true)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "ada@example.com"}})));
  const auto taken = deposit("bob", record_of({{kEmail, "ADA@example.com"}}));
  ASSERT_FALSE(taken);
  EXPECT_TRUE(is_taken(taken.error()));
  EXPECT_EQ(taken.error().text().find("ada"), std::string::npos) << "says neither whose nor what";
  EXPECT_TRUE(deposit("ada", record_of({{kEmail, "ada@EXAMPLE.com"}}))) << "one's own";
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "other@example.com"}})));
  EXPECT_TRUE(deposit("bob", record_of({{kEmail, "ada@example.com"}})));
  erase("bob");
  EXPECT_TRUE(deposit("eve", record_of({{kEmail, "ada@example.com"}})));
}

TEST_F(IndexTest, DraftsBegunTogetherKeepUniqueValuesUnique) {
  find_by({by(kEmail, true)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "ada"}})));
  const std::vector<std::string_view> ids{"ada", "", "bob", "eve", "kim"}, values{"ada", "none", "ADA", "late", "free"};
  std::vector<Bytes> encoded(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    ASSERT_TRUE(encode_record(record_of({{kEmail, Bytes(values[i])}}), encoded[i]));
  }
  const std::vector<ByteView> records(encoded.begin(), encoded.end());
  auto drafts = vault->drafts().begin(vault->open_or_create(ids), {kProfile, false}, records);
  ASSERT_EQ(drafts.size(), ids.size());
  EXPECT_EQ(vault->drafts().read(*drafts[0], kKept)->record, record_of({{kEmail, "ada"}}));
  EXPECT_EQ(vault->drafts().put_encoded(*drafts[0], kKept, records[0])->kind, PutOutcome::Kind::unchanged);
  EXPECT_EQ(drafts[1].error().slug, "vault.subject.id");
  EXPECT_TRUE(is_taken(vault->drafts().put_encoded(*drafts[2], kKept, records[2]).error()));
  ASSERT_TRUE(deposit("first", record_of({{kEmail, "late"}})));
  std::vector<Draft> ready;
  for (const std::size_t i : {3u, 4u}) {
    ASSERT_TRUE(vault->drafts().put_encoded(*drafts[i], kKept, records[i]));
    ready.push_back(std::move(*drafts[i]));
  }
  const auto results = vault->drafts().commit(std::move(ready));
  EXPECT_TRUE(is_taken(results[0].error())) << "the value was free when the draft began";
  EXPECT_TRUE(results[1]);
  EXPECT_EQ(who(kEmail, "late"), "first");
  EXPECT_EQ(who(kEmail, "free"), "kim");
}

TEST_F(IndexTest, OnePassTellsWhichValuesAreFree) {
  find_by({by(kEmail, true), by(kHandle, true)});
  const auto lookups = std::make_shared<Lookups>();
  lookups->all.push_back(std::unique_ptr<const Lookups::Each>(new Lookups::Each{by(kEmail), {}, {}, {}, {}}));
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(deposit(std::to_string(i), record_of({{kEmail, std::to_string(i)}, {kHandle, std::to_string(i)}})));
  }
  std::vector<Bytes> held;
  for (const storage::Item& item : items(kIndex)) {
    if (item.key[0] == 'f') held.push_back(item.key.substr(0, index_items::kValuePrefixBytes));
  }
  for (const std::size_t distance : {1u, 7u, 50u, 399u}) {
    std::vector<Bytes> taken, unused{"f" + Bytes(24, '\0'), "f" + Bytes(24, '\xff')};
    for (std::size_t i = 0; i < held.size(); i += distance) {
      taken.push_back(held[i]);
      unused.push_back(held[i]);
      unused.back().back() ^= 1;
    }
    std::vector<Bytes> both = taken;
    both.append_range(unused);
    FreeValues values;
    auto set = values.add(*store, lookups, both);
    const auto is_free = [&](const Bytes& prefix) { return values.contains(*lookups->all.front(), prefix); };
    EXPECT_TRUE(std::ranges::none_of(taken, is_free)) << distance;
    EXPECT_TRUE(std::ranges::all_of(unused, is_free)) << distance;
    EXPECT_FALSE(is_free("f" + Bytes(24, 'x'))) << "nobody has looked for it";
    set.reset();
    EXPECT_TRUE(std::ranges::none_of(unused, is_free));
  }
}

TEST_F(IndexTest, ExpectedValuesStayUnique) {
  vault.reset();
  store = std::move(*storage::open_rocksdb(folder.file("store")));
  vault = std::move(*Vault::create(*store, *roots, clock));
  find_by({by(kEmail, true)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "early"}})));
  std::vector<Bytes> encoded;
  for (const char* value : {"EARLY", "late", "free", "unindexed"}) {
    ASSERT_TRUE(encode_record(record_of({{kEmail, value}}), encoded.emplace_back()));
  }
  const std::vector<ByteView> records(encoded.begin(), encoded.end());
  const auto expected = vault->lookups().expect(kProfile, records);
  ASSERT_TRUE(expected);
  const auto draft_of = [&](std::string_view id, std::size_t record) -> Result<Draft> {
    auto begun = vault->drafts().begin(vault->open_or_create({&id, 1}), {kProfile, false}, {&records[record], 1});
    HF_CHECK(vault->drafts().put_encoded(begun.front().value(), kKept, records[record]));
    return std::move(begun.front());
  };
  EXPECT_TRUE(is_taken(draft_of("bob", 0).error()));
  Draft overtaken = draft_of("eve", 1).value();
  ASSERT_TRUE(deposit("first", record_of({{kEmail, "LATE"}})));
  EXPECT_TRUE(is_taken(vault->drafts().commit(std::move(overtaken)).error()));
  EXPECT_TRUE(vault->drafts().commit(draft_of("kim", 2).value()));
  EXPECT_TRUE(is_taken(draft_of("lee", 2).error()));
  // Under other agreements, the value gets its entry from a migration.
  find_by({});
  ASSERT_TRUE(deposit("between", record_of({{kEmail, "unindexed"}})));
  find_by({by(kEmail, true)});
  ASSERT_TRUE(vault->lookups().complete_index([] { return false; }));
  EXPECT_TRUE(is_taken(draft_of("max", 3).error()));
}

TEST_F(IndexTest, AServerThatOnlyReadsUsesCompleteLookupsOfItsEdition) {
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "ada"}})));
  const auto follower = Vault::create(*store, *roots, clock).value();
  const auto found_by = [&](std::uint64_t edition, const std::string& how) {
    const Wanted wanted{kProfile, kEmail, "ADA"};
    const auto found =
        follower->lookups().find_read_only(edition, [&] { return std::vector{by(kEmail, false, how)}; }, {&wanted, 1});
    return found ? found->subject.locker() == vault->locker_of("ada") ? "ada" : "" : std::string(found.error().slug);
  };
  EXPECT_EQ(found_by(1, "lower"), "vault.find.incomplete");
  EXPECT_TRUE(items(kIndex).empty()) << "it writes nothing";
  find_by({by(kEmail)});
  EXPECT_EQ(found_by(1, "lower"), "ada");
  EXPECT_EQ(found_by(2, "other"), "vault.find.incomplete");
  find_by({by(kEmail, false, "other")});
  EXPECT_EQ(found_by(2, "other"), "ada");
}

TEST_F(IndexTest, OfManyWhoTakeTheSameAtOnceOneGetsIt) {
  find_by({by(kEmail, true)});
  std::atomic<int> got = 0;
  std::vector<std::thread> threads;
  for (int t = 0; t < 8; ++t) {
    threads.emplace_back([&, t] {
      for (;;) {
        const auto done = deposit("p" + std::to_string(t), record_of({{kEmail, "same@example.com"}}));
        if (done) ++got;
        if (done || !is_overtaken(done.error())) return;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(got, 1);
  EXPECT_EQ(who(kEmail, "same@example.com").front(), 'p');
}

TEST_F(IndexTest, TakesInWhoWasThereBeforeAndDropsWhatIsNotNeeded) {
  for (int i = 0; i < 600; ++i) {
    ASSERT_TRUE(deposit("s" + std::to_string(i), record_of({{kEmail, "s" + std::to_string(i) + "@example.com"}})));
  }
  EXPECT_EQ(who(kEmail, "s1@example.com"), "vault.find.incomplete");
  find_by({by(kEmail)});
  ASSERT_TRUE(vault->lookups().complete_index([] { return false; }));
  ASSERT_TRUE(vault->lookups().index_complete());
  const auto found = find(kEmail, "S599@example.com");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->subject.locker(), vault->locker_of("s599"));
  EXPECT_EQ(found->id, "s599");
  find_by({});
  ASSERT_TRUE(vault->lookups().complete_index([] { return false; }));
  EXPECT_EQ(entries(), 0u);
  EXPECT_EQ(who(kEmail, "s1@example.com"), "vault.find.incomplete");
}

TEST_F(IndexTest, WhatIsStoredTellsNothing) {
  find_by({by(kEmail)});
  ASSERT_TRUE(deposit("ada", record_of({{kEmail, "ada@example.com"}})));
  for (const LockerId& locker : {kIndex, vault->locker_of("ada")}) {
    for (const storage::Item& item : items(locker)) {
      const Bytes all = item.key + item.value;
      EXPECT_EQ(all.find("ada"), std::string::npos);
      EXPECT_EQ(all.find("example"), std::string::npos);
      EXPECT_TRUE(locker != kIndex || all.find(vault->locker_of("ada").view()) == Bytes::npos) << "nor who has it";
    }
  }
}

/// Version 2 of the lookup ignores dots, which the unversioned one did not, and finds nobody by a value without '@'.
class IndexMigrationTest : public IndexTest {
 protected:
  static constexpr int kPeople = 700;
  static std::string undotted(ByteView value) {
    std::string out = lower(value);
    std::erase(out, '.');
    return out.find('@') == std::string::npos ? std::string(kUnfindable) : out;
  }
  static Lookup versioned(std::string version = "2") {
    Lookup out = by(kEmail, true);
    out.version = std::move(version);
    out.plain = undotted;
    out.earlier_keys = [](ByteView value) { return std::vector{lower(value)}; };
    out.compare = [](ByteView a, ByteView b) {
      if (undotted(a) != undotted(b)) return Closeness::none;
      return lower(a) == lower(b) ? Closeness::identical : Closeness::equal;
    };
    return out;
  }
  static std::string address(int i) { return "s." + std::to_string(i) + "@x"; }

  void SetUp() override {
    find_by({by(kEmail, true)});
    for (int i = 0; i < kPeople; ++i) ASSERT_TRUE(deposit("s" + std::to_string(i), record_of({{kEmail, address(i)}})));
  }
  /// Starts a migration of which `find_by` gets through exactly one batch: the first value uses up its time.
  void start_migration(std::string version = "2") {
    Lookup lookup = versioned(std::move(version));
    lookup.plain = [this, first = std::make_shared<bool>(true)](ByteView value) {
      if (std::exchange(*first, false)) std::this_thread::sleep_for(std::chrono::milliseconds(210));
      ++indexed;
      return undotted(value);
    };
    find_by({lookup});
    ASSERT_EQ(state(), LookupStatus::State::migrating);
  }
  void finish() {
    vault->lookups().maintain_index([] { return false; });
    ASSERT_EQ(state(), LookupStatus::State::ready) << vault->lookups().index_status().problem;
  }
  LookupStatus::State state() { return vault->lookups().index_status().lookups.front().state; }
  void expect_all_found(int from = 0) {
    for (int i = from; i < kPeople; ++i) ASSERT_EQ(who(kEmail, address(i)), "s" + std::to_string(i));
  }
  int indexed = 0;
};

TEST_F(IndexMigrationTest, ContinuesAfterARestartWhereItStopped) {
  start_migration();
  const IndexStatus before = vault->lookups().index_status();
  EXPECT_GT(before.percent_done, 0u);
  restart();
  start_migration();
  EXPECT_EQ(vault->lookups().index_status().subjects_done, 2 * before.subjects_done);
  finish();
  EXPECT_EQ(indexed, kPeople) << "each subject is visited once";
  EXPECT_EQ(entries(), 2u * kPeople) << "the earlier entries are dropped";
  expect_all_found();
}

TEST_F(IndexMigrationTest, FindsAndKeepsValuesUniqueMeanwhile) {
  start_migration();
  expect_all_found();
  for (int i = 0; i < kPeople; i += 10) {
    const auto second = deposit("new", record_of({{kEmail, address(i)}}));
    ASSERT_TRUE(!second && is_taken(second.error())) << i;
  }
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(deposit("s" + std::to_string(i), record_of({{kEmail, "moved" + address(i)}})));
    erase("s" + std::to_string(20 + i));
  }
  restart();
  start_migration("3");  // another upgrade before the first is through
  for (const bool finished : {false, true}) {
    if (finished) finish();
    for (int i = 0; i < 20; ++i) EXPECT_EQ(who(kEmail, "moved" + address(i)), "s" + std::to_string(i));
    for (int i = 0; i < 40; ++i) EXPECT_EQ(who(kEmail, address(i)), "vault.find.none");
    expect_all_found(40);
  }
  EXPECT_EQ(entries(), 2u * (kPeople - 20));
}

TEST_F(IndexMigrationTest, StartsOverWhenWritesBypassedIt) {
  start_migration();
  find_by({});
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(deposit("t" + std::to_string(i), record_of({{kEmail, "t" + address(i)}})));
  find_by({versioned()});
  finish();
  for (int i = 0; i < 40; ++i) EXPECT_EQ(who(kEmail, "t" + address(i)), "t" + std::to_string(i));
}

TEST_F(IndexMigrationTest, TwoWhoBecomeEqualKeepTheirOwnSpellingAndAreCounted) {
  ASSERT_TRUE(deposit("twin", record_of({{kEmail, "s1@x"}})));
  ASSERT_TRUE(deposit("odd", record_of({{kEmail, "no address"}})));
  start_migration();
  for (const bool finished : {false, true}) {
    if (finished) finish();
    EXPECT_EQ(who(kEmail, "S1@x"), "twin");
    EXPECT_EQ(who(kEmail, "S.1@x"), "s1");
  }
  EXPECT_EQ(who(kEmail, "s..1@x"), "vault.find.several");
  EXPECT_EQ(vault->lookups().index_status().lookups.front().shared, 2u);
  EXPECT_EQ(vault->lookups().index_status().lookups.front().unfindable, 1u);
  EXPECT_TRUE(deposit("twin", record_of({{kEmail, "S1@x"}}))) << "their own spelling";
  EXPECT_FALSE(deposit("twin", record_of({{kEmail, "s.1@x"}}))) << "the other's spelling";
  ASSERT_TRUE(deposit("twin", record_of({{kEmail, "twin@x"}})));
  ASSERT_TRUE(deposit("odd", record_of({{kEmail, "odd@x"}})));
  finish();
  EXPECT_EQ(vault->lookups().index_status().lookups.front().shared +
                vault->lookups().index_status().lookups.front().unfindable,
            0u);
}

TEST_F(IndexTest, AScrubLeavesNoHashOfAnErasedSubjectInAnyFile) {
  vault.reset();
  store = std::move(*storage::open_rocksdb(folder.file("store")));
  vault = std::move(*Vault::create(*store, *roots, clock));
  find_by({by(kEmail)});
  std::vector<Bytes> hashes;  // parts of the entries' names that no neighbour in a table shares
  for (const char* value : {"first@example.com", "second@example.com"}) {
    ASSERT_TRUE(deposit("ada", record_of({{kEmail, value}})));
    for (const storage::Item& item : items(kIndex)) {
      if (item.key[0] == 'f') hashes.push_back(item.key.substr(12, 13));
      if (item.key[0] == 'b') hashes.push_back(item.key.substr(20));
    }
    ASSERT_TRUE(store->backup(folder.file(value), folder.file(std::string(value) + "-keys")));  // writes a table
  }
  ASSERT_TRUE(deposit("bob", record_of({{kEmail, "bob@example.com"}})));
  erase("ada");
  ASSERT_EQ(hashes.size(), 4u);
  for (const Bytes& hash : hashes) ASSERT_FALSE(storage::grep(folder.file("store"), hash).empty());
  ASSERT_TRUE(vault->lookups().scrub_index());
  for (const Bytes& hash : hashes) EXPECT_EQ(storage::grep(folder.file("store"), hash), std::vector<std::string>());
  EXPECT_EQ(who(kEmail, "bob@example.com"), "bob");
  const auto version = *store->version(storage::Shelf::records, kIndex);
  ASSERT_TRUE(vault->lookups().scrub_index());
  EXPECT_EQ(*store->version(storage::Shelf::records, kIndex), version) << "nothing to do without a new erasure";
}

/// Deposits, changes, erasures, sweeps and restarts in any order: whoever is found is who a plain map says.
TEST_F(IndexTest, AgreesWithAPlainModel) {
  std::mt19937_64 random(printed_seed());
  const auto pick = [&](int below) { return static_cast<int>(random() % static_cast<unsigned>(below)); };
  struct Held {
    std::string email, handle;
    UnixMillis deposited = 0;
  };
  std::map<std::string, Held> model;
  int version = 0;
  const auto lookups = [&version] {
    std::vector<Lookup> out{by(kEmail), by(kHandle, true)};
    out.back().version = std::to_string(version);
    return out;
  };
  const auto expired = [&](const Held& held) {
    return held.deposited <= clock.now() - std::chrono::milliseconds(kKept.keep).count();
  };
  find_by(lookups());
  for (int step = 0; step < 1500; ++step) {
    const std::string id = "s" + std::to_string(pick(12));
    const int what = pick(100);
    if (what < 70) {
      const std::string email = pick(8) == 0 ? "" : std::string(pick(2) ? "E" : "e") + std::to_string(pick(10));
      const std::string handle = pick(3) == 0 ? "" : std::string(pick(2) ? "H" : "h") + std::to_string(pick(15));
      Record record;
      if (!email.empty()) record.values.push_back({kEmail, email});
      if (!handle.empty()) record.values.push_back({kHandle, handle});
      std::ranges::sort(record.values, {}, &FieldValue::tag);
      const bool taken = !handle.empty() && std::ranges::any_of(model, [&](const auto& other) {
        return other.first != id && !expired(other.second) && other.second.handle == lower(handle);
      });
      const auto done = deposit(id, record);
      ASSERT_EQ(done.has_value(), !taken) << (done ? "" : done.error().text());
      if (!taken) model[id] = {lower(email), lower(handle), clock.now()};
    } else if (what < 80) {
      if (vault->open(id)) erase(id);
      model.erase(id);
    } else if (what < 88) {
      clock.advance(std::chrono::hours(25 * (1 + pick(200))));
    } else if (what < 94) {
      sweep();
    } else if (what < 97) {
      restart();
      version = pick(3);
      find_by(lookups());
    } else {  // turned off for a while, as an agreement may
      find_by({by(kEmail)});
      const bool stop = pick(2) == 0;
      ASSERT_TRUE(vault->lookups().complete_index([stop] { return stop; }));
      find_by(lookups());
      ASSERT_TRUE(vault->lookups().complete_index([] { return false; }));
    }
    for (const auto& [field, value] :
         {std::pair{kEmail, "e" + std::to_string(pick(10))}, std::pair{kHandle, "H" + std::to_string(pick(15))}}) {
      std::vector<std::string> has;
      for (const auto& [whose, held] : model) {
        if (!expired(held) && (field == kEmail ? held.email : held.handle) == lower(value)) has.push_back(whose);
      }
      const std::string expected = has.empty() ? "vault.find.none" : has.size() > 1 ? "vault.find.several" : has[0];
      ASSERT_EQ(who(field, value), expected) << "step " << step;
    }
  }
  for (const auto& [id, held] : model) {
    if (vault->open(id)) erase(id);
  }
  EXPECT_EQ(entries(), 0u) << "who is erased leaves nothing";
}

}  // namespace
}  // namespace holdfast::vault
