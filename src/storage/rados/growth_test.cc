// What keeps a large store working: maps with parts, paged re-encryption of drawers, and upgrades of the format.
#include <algorithm>
#include <map>
#include <random>

#include "storage/conformance_test.h"
#include "storage/memory.h"
#include "storage/rados/cluster_test.h"
#include "storage/rados/head.h"
#include "storage/rados/maps.h"
#include "storage/rados/sealing.h"
#include "storage/shared.h"

namespace holdfast::storage {
namespace {

class RadosGrowth : public testing::Test {
 protected:
  static constexpr std::uint64_t kWeightMax = 16;
  using Model = std::map<Bytes, Bytes>;

  RadosGrowth() {
    options_.object_weight_max = kWeightMax;
    options_.loses_answer = [this] {
      return std::this_thread::get_id() == test_ && lose_every_ > 0 && ++writes_ % lose_every_ == 0;
    };
    raw_ = Cluster::connect(options_).value();
    reopen();
  }
  ~RadosGrowth() override { store_.reset(); }

  void reopen() {
    store_.reset();
    store_ = open_here(options_, open_memory(&disk_)).value();
  }
  /// All of these ids share a listing and a drawer.
  static LockerId id(std::uint64_t n) {
    Bytes raw(7, '\x07');
    put_u64(raw, n);
    return LockerId::from(raw + '\x07').value_or(LockerId{});
  }
  std::uint64_t statistic(std::string_view name) const {
    const auto all = store_->statistics();
    return std::ranges::find(all, name, &std::pair<std::string, std::uint64_t>::first)->second;
  }
  void settle() const {
    ASSERT_TRUE(eventually([this] { return statistic("rados_upkeep_pending") == 0; }));
  }
  std::vector<Item> raw_items(const std::string& object) const {
    Read read;
    read.page({}, {}, kPageMax).start(*raw_, object);
    return read.wait() == 0 ? read.take_items() : std::vector<Item>();
  }
  std::string raw_attribute(const std::string& object, const char* name) const {
    Read read;
    read.attributes().start(*raw_, object);
    return read.wait() == 0 ? read.attribute(name) : "no object";
  }
  void raw_write(Write& write, const std::string& object) const {
    write.start(*raw_, object);
    ASSERT_EQ(write.wait(), 0);
  }
  std::vector<MapPart> parts_of(const std::string& object) const {
    return read_parts(*raw_, raw_attribute(object, kToken), {}, kPageMax).value();
  }
  /// Checks that the map has parts, and that each of its objects is small.
  void expect_split(const std::string& object) const {
    EXPECT_LE(raw_items(object).size(), 5 * kWeightMax) << object;
    EXPECT_GT(parts_of(object).size(), 2u) << object;
    for (const MapPart& part : parts_of(object)) EXPECT_LE(raw_items(part.object).size(), 2 * kWeightMax) << object;
  }
  void fill(Shelf shelf, std::uint64_t count) const {
    std::vector<LockerChange> changes;
    changes.reserve(count);
    for (std::uint64_t n = 0; n < count; ++n) changes.push_back({shelf, id(n), 0, {{"k", std::to_string(n)}}, {}});
    for (const auto& result : store_->apply(changes)) ASSERT_TRUE(result) << result.error().text();
  }
  static Bytes any_key(std::mt19937& random) {
    Bytes out(1 + random() % 5, '\0');
    for (char& c : out) c = "\0\1a\xff"[random() % 4];
    return out;
  }
  void change_at_random(std::mt19937& random, Model& model) const {
    LockerChange change{Shelf::records, id(0), kAnyVersion, {}, {}};
    for (int i = 0; i < 6; ++i) model.erase(change.deletes.emplace_back(any_key(random)));
    Model puts;
    for (int i = 0; i < 12; ++i) puts[any_key(random)] = i == 0 ? "" : std::to_string(random());
    for (const auto& [key, value] : puts) change.puts.push_back({key, model[key] = value});
    ASSERT_TRUE(store_->apply({&change, 1})[0]);
  }
  static void expect_same(const Store& store, const Model& model, const Bytes& prefix, const Bytes& from) {
    std::vector<std::pair<Bytes, Bytes>> wanted, scanned;
    std::size_t with_prefix = 0;
    for (const auto& [key, value] : model) {
      with_prefix += key.starts_with(prefix) ? 1u : 0u;
      if (key.starts_with(prefix) && key >= from) wanted.emplace_back(key, value);
    }
    ASSERT_TRUE(store.scan(Shelf::records, id(0), prefix, from,
                           [&](ByteView key, ByteView value) { return scanned.emplace_back(key, value), true; }));
    EXPECT_EQ(scanned, wanted);
    const LockerRead read{id(0), std::nullopt, prefix};
    EXPECT_EQ(store.fetch(Shelf::records, {&read, 1})[0].value().items.size(), with_prefix);
    EXPECT_EQ(store.get(Shelf::records, id(0), from).value(),
              model.contains(from) ? std::optional(model.at(from)) : std::nullopt);
  }

  RadosOptions options_ = TestCluster::fresh();
  const std::thread::id test_ = std::this_thread::get_id();
  int lose_every_ = 0, writes_ = 0;
  MemoryFaults disk_;
  std::unique_ptr<Cluster> raw_;
  std::unique_ptr<Store> store_;
  const std::string locker_ = "locker/r/" + to_hex(id(0).view());
};

TEST_F(RadosGrowth, a_locker_reads_the_same_on_every_server_while_it_is_split) {
  RadosOptions looks = options_;
  looks.read_only = true;
  const auto other = open_here(looks, open_memory(&disk_)).value();
  std::mt19937 random(5);
  Model model;
  for (int round = 0; round < 80 && !HasFailure(); ++round) {
    change_at_random(random, model);
    const Bytes prefix = any_key(random).substr(0, random() % 3);
    expect_same(round % 2 == 0 ? *store_ : *other, model, prefix, any_key(random));
  }
  settle();
  expect_same(*other, model, "", "");
  expect_split(locker_);
  EXPECT_EQ(statistic("rados_upkeep_failures"), 0u);
}

TEST_F(RadosGrowth, a_split_that_is_interrupted_at_any_write_loses_nothing) {
  options_.object_weight_max = 1'000'000;
  reopen();
  std::mt19937 random(6);
  Model model;
  for (int cut = 1; cut <= 24 && !HasFailure(); ++cut) {
    for (int i = 0; i < 3; ++i) change_at_random(random, model);
    RadosOptions faulty = options_;
    faulty.loses_answer = [left = cut]() mutable { return --left <= 0; };
    const auto cluster = Cluster::connect(faulty).value();
    static_cast<void>(Splitter(*cluster, kWeightMax).examine(locker_, {}));
    expect_same(*store_, model, "", "");
  }
  ASSERT_TRUE(Splitter(*raw_, kWeightMax).examine(locker_, {}));
  expect_same(*store_, model, "", "");
  reopen();
  EXPECT_TRUE(eventually([this] { return raw_items("parts").size() == 1; })) << "unused directories are deleted";
}

TEST_F(RadosGrowth, scrub_and_removal_reach_the_parts) {
  LockerChange change{Shelf::records, id(0), kAnyVersion, {}, {}};
  for (int n = 100; n < 300; ++n) change.puts.push_back({std::to_string(n), "v"});
  ASSERT_TRUE(store_->apply({&change, 1})[0]);
  settle();
  change = {Shelf::records, id(0), kAnyVersion, {}, {"150"}};
  ASSERT_TRUE(store_->apply({&change, 1})[0]);
  ASSERT_TRUE(store_->scrub(Shelf::records, id(0)));
  const std::vector<MapPart> parts = parts_of(locker_);
  std::size_t stored = raw_items(locker_).size();
  for (const MapPart& part : parts) stored += raw_items(part.object).size();
  EXPECT_EQ(stored, 199u);

  raw_write(Write().remove(), parts.front().object);
  EXPECT_TRUE(fails(store_->get(Shelf::records, id(0), "100"), Code::corrupt, "storage.corrupt"));
  ASSERT_TRUE(store_->remove(Shelf::records, id(0)));
  fill(Shelf::records, 1);
  expect_same(*store_, {{"k", "0"}}, "", "");
  ASSERT_TRUE(eventually([this] { return raw_items("parts").empty(); }));
  for (const MapPart& part : parts) EXPECT_EQ(raw_attribute(part.object, kToken), "no object");
}

TEST_F(RadosGrowth, listings_and_folders_are_split) {
  fill(Shelf::records, 200);
  std::vector<Blob> blobs;
  for (int n = 100; n < 300; ++n) blobs.push_back({"folder/" + std::to_string(n), "b"});
  ASSERT_TRUE(store_->put_blobs(blobs));
  settle();
  expect_split("lockers/r/07");
  expect_split("names/folder/");
  const auto listed = store_->list(Shelf::records, id(9), 1000).value();
  ASSERT_EQ(listed.size(), 190u);
  for (std::uint64_t n = 0; n < 190; ++n) ASSERT_EQ(listed[n], id(n + 10));
  ASSERT_TRUE(store_->delete_blobs({&blobs[1].name, 1}));
  EXPECT_EQ(*store_->list_blobs("folder/", "", 2), (std::vector<std::string>{"folder/100", "folder/102"}));
  EXPECT_EQ(store_->list_blobs("", "", 1000)->size(), 199u);
}

TEST_F(RadosGrowth, a_change_after_a_fetch_needs_no_read) {
  options_.object_weight_max = std::uint64_t{1} << 40;
  fill(Shelf::key_tree, 200);
  reopen();
  settle();
  std::vector<LockerRead> reads;
  reads.reserve(200);
  for (std::uint64_t n = 0; n < 200; ++n) reads.push_back({id(n), std::nullopt});
  std::vector<LockerChange> changes;
  for (const auto& found : store_->fetch(Shelf::key_tree, reads)) {
    changes.push_back({Shelf::key_tree, id(changes.size()), found.value().version, {{"k", "later"}}, {}});
  }
  const std::uint64_t before = statistic("rados_operations");
  for (const auto& result : store_->apply(changes)) EXPECT_EQ(result, 2u);
  EXPECT_LT(statistic("rados_operations") - before, 300u) << "200 writes, and heartbeats";
}

TEST_F(RadosGrowth, the_first_new_leader_upgrades_the_store_and_splits_its_objects) {
  options_.object_weight_max = 1'000'000;
  reopen();
  fill(Shelf::records, 200);
  store_.reset();
  const Key256& cluster_key = *options_.cluster_key;
  const auto legacy_ring = [&] { return unseal(cluster_key, "keyring", raw_items("keyring").at(0).value); };
  const Bytes ring = unseal(cluster_key, "keyring of format 4", raw_items("keyring").at(0).value).value_or("");
  raw_write(Write().put("ring", seal(cluster_key, "keyring", ring)), "keyring");
  raw_write(Write().set("format", "1"), kHead);

  options_.object_weight_max = kWeightMax;
  options_.role = RadosOptions::Role::follower;
  reopen();
  EXPECT_EQ(raw_attribute(kHead, "format"), "1") << "a follower leaves the store to a leader of the earlier release";
  EXPECT_TRUE(legacy_ring());
  ASSERT_TRUE(shared(*store_)->contend("").value().is_self);
  EXPECT_EQ(raw_attribute(kHead, "format"), "4");
  EXPECT_FALSE(legacy_ring());
  settle();
  expect_split("lockers/r/07");
  EXPECT_EQ(store_->list(Shelf::records, std::nullopt, 1000)->size(), 200u);
}

TEST_F(RadosGrowth, an_upgrade_from_format_3_excludes_its_servers_and_splits_only_if_that_was_unfinished) {
  options_.object_weight_max = 1'000'000;
  reopen();
  fill(Shelf::records, 200);
  options_.object_weight_max = kWeightMax;
  options_.role = RadosOptions::Role::follower;
  const auto ring_as = [this](const char* place) {
    return unseal(*options_.cluster_key, place, raw_items("keyring").at(0).value);
  };
  for (const char* unsplit : {"", "1"}) {
    store_.reset();
    EXPECT_EQ(raw_items("lockers/r/07").size(), 200u);
    const Bytes ring = ring_as("keyring of format 4").value_or("");
    raw_write(Write().put("ring", seal(*options_.cluster_key, "keyring of format 3", ring)), "keyring");
    raw_write(Write().set("format", "3").set("unsplit", unsplit), kHead);
    reopen();
    EXPECT_TRUE(ring_as("keyring of format 3")) << "a follower does not exclude its leader";
    ASSERT_TRUE(shared(*store_)->contend("").value().is_self);
    EXPECT_EQ(raw_attribute(kHead, "format"), "4");
    EXPECT_FALSE(ring_as("keyring of format 3"));
    settle();
  }
  expect_split("lockers/r/07");
}

TEST_F(RadosGrowth, a_large_drawer_is_re_encrypted_in_steps_that_the_next_leader_continues) {
  constexpr std::uint64_t kKeys = 2200;  // three pages
  options_.object_weight_max = 1'000'000;
  reopen();
  fill(Shelf::keys, kKeys);
  const std::string drawer = "drawer/07", first_key = raw_attribute(drawer, "key");
  const std::vector<LockerId> removed{id(1), id(2100)};
  ASSERT_TRUE(store_->remove(Shelf::keys, removed));
  EXPECT_EQ(store_->shred_removed_keys([&] { return !raw_attribute(drawer, "cursor").empty(); }), false);
  EXPECT_EQ(raw_attribute(drawer, "key"), first_key);
  for (const std::uint64_t n : {std::uint64_t{0}, kKeys - 1}) {
    EXPECT_EQ(store_->get(Shelf::keys, id(n), "k").value(), std::to_string(n)) << "under either key";
  }
  const LockerChange added{Shelf::keys, id(1), 0, {{"k", "1"}}, {}};
  ASSERT_TRUE(store_->apply({&added, 1})[0]);
  reopen();
  settle();
  const std::string second_key = raw_attribute(drawer, "key");
  EXPECT_NE(second_key, first_key);
  EXPECT_EQ(raw_attribute(drawer, "next"), "");

  // A secret that is already under the next key needs a further pass.
  ASSERT_TRUE(store_->remove(Shelf::keys, id(2101)));
  EXPECT_EQ(store_->shred_removed_keys([&] { return !raw_attribute(drawer, "cursor").empty(); }), false);
  const std::string third_key = raw_attribute(drawer, "next");
  const LockerId early = id(2);
  lose_every_ = 3;
  ASSERT_TRUE(store_->shred(Shelf::keys, {&early, 1}));
  lose_every_ = 0;
  EXPECT_NE(raw_attribute(drawer, "key"), third_key);
  const Bytes ring =
      unseal(*options_.cluster_key, "keyring of format 4", raw_items("keyring").at(0).value).value_or("");
  ByteReader in(ring);
  in.u64();
  EXPECT_EQ(in.sized().size(), seal(Key256::random(), "", Bytes(LockerId::kSize + Key256::kSize, 'k')).size())
      << "the keyring has one key";
  std::vector<LockerRead> reads;
  reads.reserve(kKeys);
  for (std::uint64_t n = 0; n < kKeys; ++n) reads.push_back({id(n), std::nullopt});
  const auto found = store_->fetch(Shelf::keys, reads);
  for (std::uint64_t n = 0; n < kKeys; ++n) {
    ASSERT_EQ(found[n].value().items.size(), n == 2 || n == 2100 || n == 2101 ? 0u : 1u) << n;
  }
}

TEST_F(RadosGrowth, a_drawer_that_cannot_be_repaired_does_not_fail_a_start) {
  fill(Shelf::keys, 2);
  store_.reset();
  raw_write(Write().put(to_hex(id(0).view()), "damaged").set("stale", "1"), "drawer/07");
  reopen();
  EXPECT_TRUE(eventually([this] { return statistic("rados_upkeep_failures") > 0; }));
  EXPECT_EQ(store_->get(Shelf::keys, id(1), "k").value(), "1");
}

TEST(RadosStart, an_erasure_coded_pool_is_refused_before_anything_is_created) {
  RadosOptions options = TestCluster::fresh();
  options.pool = "coded";
  TestCluster::ceph("osd pool create coded 1 1 erasure");
  MemoryFaults disk;
  EXPECT_TRUE(fails(open_here(options, open_memory(&disk)), Code::invalid, "storage.rados.erasure_coded"));
  EXPECT_TRUE(open_memory(&disk)->list(Shelf::records, std::nullopt, 1)->empty());
}

}  // namespace
}  // namespace holdfast::storage
