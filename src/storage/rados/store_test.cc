#include "storage/rocksdb/store.h"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/secret.h"
#include "storage/conformance_test.h"
#include "storage/copy.h"
#include "storage/memory.h"
#include "storage/rados/cluster_test.h"
#include "storage/scratch_test.h"
#include "storage/shared.h"

namespace holdfast::storage {
namespace {

/// Another server of the store, once it has the keys.
std::unique_ptr<Store> follower(RadosOptions options, const std::string& name, MemoryFaults* disk) {
  options.server = options.server_id = name;
  options.role = RadosOptions::Role::follower;
  auto store = open_here(options, open_memory(disk)).value();
  EXPECT_TRUE(eventually([&] {
    const auto all = shared(*store)->servers();
    return std::ranges::any_of(all, [&](const ServerInfo& each) { return each.id == name && each.can_lead(); });
  }));
  return store;
}

/// What a thief takes of a server's disk.
std::unique_ptr<Store> stolen(MemoryFaults& disk) {
  auto copy = open_memory();
  const auto source = open_memory(&disk);
  EXPECT_TRUE(copy_store(*source, *copy, begin_copy(*source, *copy, {"disk", {}}).value(), {"disk", {}}));
  return copy;
}

class RadosEngine final : public Engine {
 public:
  RadosEngine() : options_(TestCluster::fresh()) {
    options_.clock = &clock;
    options_.loses_answer = [this, test = std::this_thread::get_id()] {
      return std::this_thread::get_id() == test && lost_.load() > 0 && lost_-- > 0;
    };
  }
  std::unique_ptr<Store> open() override { return opened(options_); }
  std::unique_ptr<Store> open_beside() override {
    RadosOptions options = options_;
    options.alone = false;
    return follower(options, "beside", nullptr);
  }
  bool lose_answers(int count) override {
    lost_ = count;
    return true;
  }

 private:
  std::unique_ptr<Store> opened(const RadosOptions& options) {
    auto store = open_here(options, open_memory(&keys_));
    EXPECT_TRUE(store) << store.error().text();
    return store ? std::move(*store) : open_memory();
  }

  RadosOptions options_;
  MemoryFaults keys_;
  std::atomic<int> lost_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Rados, Conformance,
                         testing::Values([]() -> std::unique_ptr<Engine> { return std::make_unique<RadosEngine>(); }));

/// Does the file hold this? Of a sparse file only what was written.
bool holds(const std::string& path, const std::string& needle) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  EXPECT_GE(fd, 0) << path;
  std::string window;
  bool found = false;
  constexpr std::size_t kRead = 4u << 20;
  for (off_t at = 0; !found && (at = ::lseek(fd, at, SEEK_DATA)) >= 0;) {
    window.resize(kRead + needle.size());
    const ssize_t got = ::pread(fd, window.data(), window.size(), at);
    if (got <= 0) break;
    found = std::string_view(window.data(), static_cast<std::size_t>(got)).find(needle) != std::string_view::npos;
    at += static_cast<off_t>(kRead);
  }
  ::close(fd);
  return found;
}

TEST(RadosErasure, keys_lie_nowhere_in_clear_and_the_key_that_opened_them_is_destroyed_here) {
  const Scratch scratch;
  const RadosOptions options = TestCluster::fresh();
  const Bytes secret = to_hex(random_bytes(20)), record = to_hex(random_bytes(20));
  const std::shared_ptr<Store> keys = std::move(*open_rocksdb(scratch / "keys"));
  auto store = std::move(*open_here(options, keys));
  ASSERT_TRUE(put(*store, Shelf::keys, 1, "k", secret));
  ASSERT_TRUE(put(*store, Shelf::records, 1, "k", record));
  const auto before = *keys->list(Shelf::keys, std::nullopt, 100);
  ASSERT_EQ(before.size(), 1u);
  const Bytes server_key = keys->get(Shelf::keys, before[0], "server key")->value();
  const LockerId erased = locker(1);
  ASSERT_TRUE(store->shred(Shelf::keys, {&erased, 1}));

  const auto after = *keys->list(Shelf::keys, std::nullopt, 100);
  ASSERT_EQ(after.size(), 1u);
  EXPECT_NE(after, before);
  EXPECT_TRUE(grep(scratch / "keys", server_key).empty());
  store.reset();
  // A block boundary in BlueStore's log can split a value, but only one of its halves.
  const auto is_on_disk = [disk = TestCluster::home() + "/osd0/block"](const Bytes& value) {
    return holds(disk, value.substr(0, value.size() / 2)) || holds(disk, value.substr(value.size() / 2));
  };
  // The OSD keeps running, so a compaction can move a value past one search.
  EXPECT_TRUE(eventually([&] { return is_on_disk(record); })) << "the search finds what lies there";
  EXPECT_FALSE(is_on_disk(secret));
  EXPECT_TRUE(fails(open_here(options, keys).value()->shred(Shelf::records, {&erased, 1}), Code::unsupported,
                    "storage.shred.unsupported"));
}

/// What a crash may do to an erasure: the nth write on this machine fails, or the nth and all later answers are lost.
TEST(RadosErasure, one_that_is_cut_short_takes_nobody_else_and_is_finished_later) {
  for (int cut = 1; cut <= 7; ++cut) {
    SCOPED_TRACE(cut);
    RadosOptions options = TestCluster::fresh();
    options.patience = std::chrono::seconds(3);
    MemoryFaults faults;
    int answers = 1'000'000;
    options.loses_answer = [&answers, test = std::this_thread::get_id()] {
      return std::this_thread::get_id() == test && --answers < 0;
    };
    auto store = std::move(*open_here(options, open_memory(&faults)));
    // Lockers whose ids end alike share a drawer.
    const auto id = [](char first) { return *LockerId::from(Bytes(1, first) + Bytes(15, '\x07')); };
    const auto write = [&](char first, Bytes value) {
      const LockerChange change{Shelf::keys, id(first), kAnyVersion, {{"k", std::move(value)}}, {}};
      return store->apply({&change, 1})[0];
    };
    for (const char first : {'a', 'b', 'c'}) ASSERT_TRUE(write(first, Bytes("secret of ") + first));
    const LockerId gone = id('a');
    if (cut <= 3) {
      faults.fail_write(static_cast<std::uint64_t>(cut), MemoryFaults::Mode::before, 1);
    } else {
      answers = cut - 4;
    }
    const bool is_done = store->shred(Shelf::keys, {&gone, 1}).has_value();
    answers = 1'000'000;
    store.reset();
    faults.fail_write(1'000'000);
    store = std::move(*open_here(options, open_memory(&faults)));
    EXPECT_EQ(store->get(Shelf::keys, id('b'), "k")->value(), "secret of b");
    EXPECT_EQ(store->get(Shelf::keys, id('c'), "k")->value(), "secret of c");
    EXPECT_TRUE(!is_done || !store->get(Shelf::keys, id('a'), "k")->has_value());
    ASSERT_TRUE(store->shred(Shelf::keys, {&gone, 1}));
    EXPECT_FALSE(store->get(Shelf::keys, id('a'), "k")->has_value());
    EXPECT_EQ(open_memory(&faults)->list(Shelf::keys, std::nullopt, 100)->size(), 1u) << "one server, one key";
    ASSERT_TRUE(write('a', "anew"));
    EXPECT_EQ(store->get(Shelf::keys, id('a'), "k")->value(), "anew");
  }
}

TEST(RadosErasure, others_are_written_and_read_while_their_drawer_is_sealed_anew) {
  MemoryFaults faults;
  auto store = std::move(*open_here(TestCluster::fresh(), open_memory(&faults)));
  const auto id = [](std::uint64_t n) {
    Bytes raw;
    put_u64(raw, n * 0x9E3779B97F4A7C15u);
    return *LockerId::from(raw + Bytes(8, '\x07'));
  };
  const auto write = [&](std::uint64_t n) {
    const LockerChange change{Shelf::keys, id(n), kAnyVersion, {{"k", "secret " + std::to_string(n)}}, {}};
    return store->apply({&change, 1})[0];
  };
  std::atomic<bool> ends = false;
  std::atomic<std::uint64_t> written = 0;
  std::thread writer([&] {
    for (std::uint64_t n = 1000; !ends; ++n) {
      ASSERT_TRUE(write(n));
      EXPECT_EQ(store->get(Shelf::keys, id(n), "k")->value(), "secret " + std::to_string(n));
      written = n;
    }
  });
  for (std::uint64_t n = 0; n < 20; ++n) {
    ASSERT_TRUE(write(n));
    const LockerId gone = id(n);
    ASSERT_TRUE(store->shred(Shelf::keys, {&gone, 1}));
  }
  ends = true;
  writer.join();
  for (std::uint64_t n = 1000; n <= written; ++n) {
    EXPECT_EQ(store->get(Shelf::keys, id(n), "k")->value(), "secret " + std::to_string(n));
  }
  for (std::uint64_t n = 0; n < 20; ++n) EXPECT_FALSE(store->get(Shelf::keys, id(n), "k")->has_value());
}

TEST(RadosStart, keys_of_another_store_or_older_ones_are_refused) {
  const RadosOptions options = TestCluster::fresh();
  MemoryFaults keys, none;
  RadosOptions looks = options;
  looks.read_only = true;
  EXPECT_TRUE(fails(open_here(looks, open_memory(&none)), Code::not_found, "storage.none"));
  {
    const auto store = std::move(*open_here(options, open_memory(&keys)));
    ASSERT_TRUE(put(*store, Shelf::keys, 1, "k", "v"));
  }
  EXPECT_TRUE(fails(open_here(options, open_memory(&none)), Code::corrupt, "storage.parts.differ"));
  EXPECT_TRUE(fails(open_here(TestCluster::fresh(), open_memory(&keys)), Code::corrupt, "storage.rados.none"));
  const auto seen = std::move(*open_here(looks, open_memory(&keys)));
  EXPECT_EQ(seen->get(Shelf::keys, locker(1), "k")->value(), "v");
  EXPECT_FALSE(put(*seen, Shelf::keys, 1, "k", "w"));
  const auto here = open_memory(&keys);
  const auto all = *here->list(Shelf::keys, std::nullopt, 10);
  ASSERT_TRUE(here->remove(Shelf::keys, all));
  EXPECT_TRUE(fails(open_here(options, open_memory(&keys)), Code::corrupt, "storage.shelf.key"));
}

TEST(RadosStart, what_is_configured_wrongly_is_named) {
  RadosOptions options = TestCluster::fresh();
  options.pool = "absent";
  const auto pool = open_here(options, open_memory());
  EXPECT_TRUE(fails(pool, Code::not_found, "storage.rados.pool"));
  options.conf = "/absent/ceph.conf";
  EXPECT_TRUE(fails(open_here(options, open_memory()), Code::invalid, "storage.rados.conf"));
}

TEST(RadosStart, one_server_at_a_time_has_the_store) {
  RadosOptions options = TestCluster::fresh();
  options.silence = std::chrono::seconds(4);
  options.server = "one";
  MemoryFaults keys;
  auto one = std::move(*open_here(options, open_memory(&keys)));
  RadosOptions other = options;
  other.server = other.server_id = "two";
  const auto refused = open_here(other, open_memory(&keys));
  ASSERT_TRUE(fails(refused, Code::unavailable, "storage.busy"));
  EXPECT_EQ(refused.error().where, "one");
  const auto again = std::move(*open_here(options, open_memory(&keys)));  // its own successor
  ASSERT_TRUE(put(*again, Shelf::records, 1, "k", "v"));
  EXPECT_FALSE(put(*one, Shelf::records, 1, "k", "late")) << "it is fenced before it knows";
  ASSERT_TRUE(eventually([&] { return shared(*one)->is_deposed(); }));
  EXPECT_TRUE(fails(put(*one, Shelf::records, 1, "k", "v"), Code::unavailable, "storage.rados.overtaken"));
}

TEST(RadosServers, an_erasure_ends_the_old_key_of_each_that_runs_and_names_who_is_away) {
  RadosOptions options = TestCluster::fresh();
  options.silence = std::chrono::minutes(1);
  MemoryFaults disk, absent_disk;
  auto leader = open_here(options, open_memory()).value();
  auto present = follower(options, "present", &disk);
  follower(options, "absent", &absent_disk).reset();
  ASSERT_TRUE(put(*leader, Shelf::keys, 1, "k", "goes"));
  EXPECT_FALSE(put(*present, Shelf::records, 1, "k", "v")) << "a follower writes nothing";
  RadosOptions looks = options;
  looks.read_only = true;
  const std::shared_ptr<Store> before = stolen(disk);
  EXPECT_TRUE(open_here(looks, before));

  const LockerId erased = locker(1);
  ASSERT_TRUE(leader->shred(Shelf::keys, {&erased, 1}));
  EXPECT_TRUE(fails(open_here(looks, before), Code::corrupt, "storage.shelf.key"));
  EXPECT_EQ(open_memory(&disk)->list(Shelf::keys, std::nullopt, 10)->size(), 1u);
  for (const ServerInfo& each : shared(*leader)->servers())
    EXPECT_EQ(each.keys_behind, each.id == "absent" ? 1u : 0u) << each.id;
  ASSERT_TRUE(put(*leader, Shelf::keys, 2, "k", "stays"));

  // The one that missed all of it goes on alone.
  present.reset();
  leader.reset();
  const auto back = follower(options, "absent", &absent_disk);
  ASSERT_TRUE(shared(*back)->contend("").value().is_self);
  EXPECT_EQ(back->get(Shelf::keys, locker(2), "k")->value(), "stays");
  EXPECT_FALSE(back->get(Shelf::keys, erased, "k")->has_value());
  for (const ServerInfo& each : shared(*back)->servers()) EXPECT_EQ(each.keys_behind, 0u) << each.id;
  EXPECT_TRUE(fails(shared(*back)->forget("absent"), Code::conflict, "storage.server.needed"));
  ASSERT_TRUE(shared(*back)->forget("present"));
  EXPECT_TRUE(fails(open_here(looks, open_memory(&disk)), Code::corrupt, "storage.shelf.key"));
}

TEST(RadosServers, one_without_keys_locks_nobody_out) {
  RadosOptions options = TestCluster::fresh();
  MemoryFaults disk;
  ASSERT_TRUE(put(*open_here(options, open_memory(&disk)).value(), Shelf::keys, 1, "k", "v"));
  // The same server, whose disk is not mounted.
  RadosOptions joins = options;
  joins.role = RadosOptions::Role::follower;
  EXPECT_TRUE(fails(shared(*open_here(joins, open_memory()).value())->contend(""), Code::corrupt, "storage.shelf.key"));
  joins.cluster_key = std::make_shared<const Key256>(Key256::random());
  EXPECT_TRUE(fails(open_here(joins, open_memory()), Code::corrupt, "storage.parts.differ"));
  EXPECT_EQ(open_here(options, open_memory(&disk)).value()->get(Shelf::keys, locker(1), "k")->value(), "v");
}

TEST(RadosBackup, sees_one_moment_while_writes_and_erasures_go_on) {
  const Scratch scratch;
  RadosOptions options = TestCluster::fresh();
  std::unique_ptr<Store> store;
  options.write_backup = [&store](const Store& snapshot, const auto&, const auto&) -> Result<void> {
    const LockerId erased = locker(1);
    HF_CHECK(put(*store, Shelf::records, 1, "k", "later"));
    HF_CHECK(put(*store, Shelf::records, 2, "k", "later"));
    HF_CHECK(store->shred(Shelf::keys, {&erased, 1}));
    EXPECT_EQ(snapshot.get(Shelf::records, locker(1), "k").value(), "then");
    EXPECT_EQ(snapshot.get(Shelf::keys, erased, "k").value(), "key");
    EXPECT_EQ(snapshot.list(Shelf::records, std::nullopt, 10)->size(), 1u);
    return {};
  };
  store = open_here(options, open_rocksdb(scratch / "data").value()).value();
  ASSERT_TRUE(put(*store, Shelf::records, 1, "k", "then"));
  ASSERT_TRUE(put(*store, Shelf::keys, 1, "k", "key"));
  ASSERT_TRUE(store->backup(scratch / "records", scratch / "keys"));
  EXPECT_EQ(store->get(Shelf::records, locker(1), "k").value(), "later");
  EXPECT_TRUE(put(*store, Shelf::records, 1, "k", "after"));
}

TEST(RadosFaults, a_cluster_that_is_away_is_said_to_be_and_found_again) {
  RadosOptions options = TestCluster::fresh();
  options.patience = std::chrono::seconds(1);
  MemoryFaults keys;
  const auto store = std::move(*open_here(options, open_memory(&keys)));
  ASSERT_TRUE(put(*store, Shelf::records, 1, "k", "1"));
  TestCluster::signal_osd(SIGSTOP);
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_TRUE(fails(store->get(Shelf::records, locker(1), "k"), Code::unavailable, "storage.rados.away"));
  const auto lost = put(*store, Shelf::records, 1, "k", "2");
  EXPECT_TRUE(fails(lost, Code::unavailable, "storage.rados.away"));
  EXPECT_FALSE(store->health());
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(30));
  TestCluster::signal_osd(SIGCONT);
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!put(*store, Shelf::records, 1, "k", "3") && std::chrono::steady_clock::now() < end) std::this_thread::yield();
  EXPECT_TRUE(store->health());
  auto found = store->get(Shelf::records, locker(1), "k");
  while (!found && std::chrono::steady_clock::now() < end) found = store->get(Shelf::records, locker(1), "k");
  ASSERT_TRUE(found) << found.error().text();
  EXPECT_EQ(found->value(), "3");
}

TEST(RadosFaults, a_full_cluster_takes_no_more_and_still_removes) {
  RadosOptions options = TestCluster::fresh();
  options.patience = std::chrono::seconds(1);
  MemoryFaults keys;
  const auto store = std::move(*open_here(options, open_memory(&keys)));
  ASSERT_TRUE(put(*store, Shelf::records, 1, "k", "1"));
  TestCluster::ceph("tell osd.0 injectfull full");  // it says so to the monitors, and they to all
  auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  auto refused = put(*store, Shelf::records, 1, "k", "2");
  while (refused && std::chrono::steady_clock::now() < end) refused = put(*store, Shelf::records, 1, "k", "2");
  EXPECT_TRUE(fails(refused, Code::unavailable, "storage.full"));
  EXPECT_TRUE(store->get(Shelf::records, locker(1), "k")->has_value());
  EXPECT_TRUE(store->remove(Shelf::records, locker(1)));
  TestCluster::ceph("tell osd.0 injectfull none");
  end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!put(*store, Shelf::records, 1, "k", "3") && std::chrono::steady_clock::now() < end) std::this_thread::yield();
  EXPECT_EQ(store->get(Shelf::records, locker(1), "k")->value(), "3");
}

TEST(RadosLimits, what_is_more_than_an_osd_gives_at_once_comes_in_pages) {
  MemoryFaults keys;
  const auto store = std::move(*open_here(TestCluster::fresh(), open_memory(&keys)));
  LockerChange change{Shelf::records, locker(1), kAnyVersion, {}, {}};
  for (int n = 10'000; n < 13'000; ++n) change.puts.push_back({std::to_string(n), "v"});
  ASSERT_TRUE(store->apply({&change, 1})[0]);
  int next = 10'000;
  ASSERT_TRUE(store->scan(Shelf::records, locker(1), "", "", [&](ByteView key, ByteView) {
    EXPECT_EQ(key, std::to_string(next++));
    return true;
  }));
  EXPECT_EQ(next, 13'000);
  change.puts.assign(12, {"", Bytes(kItemBytesMax, 'v')});
  for (std::size_t i = 0; i < change.puts.size(); ++i) change.puts[i].key = std::to_string(i);
  EXPECT_TRUE(fails(store->apply({&change, 1})[0], Code::invalid, "storage.change.size"));
  const Blob largest{"largest", Bytes(kBlobBytesMax, 'b')};
  ASSERT_TRUE(store->put_blobs({&largest, 1}));
  EXPECT_EQ(*store->get_blob("largest"), largest.bytes);
}

}  // namespace
}  // namespace holdfast::storage
