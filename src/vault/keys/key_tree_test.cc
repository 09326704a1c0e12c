#include "vault/keys/key_tree.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>

#include "storage/memory.h"
#include "vault/keys/cipher.h"
#include "vault/keys/key_maintenance.h"
#include "vault/keys/wrapped_keys.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

using Mode = storage::MemoryFaults::Mode;

/// Everything that was ever written, as on a disk that overwrites nothing. Only `shred` takes a value away.
class Remains {
 public:
  void collect(const storage::Store& store) {
    for (const storage::Shelf shelf : {storage::Shelf::keys, storage::Shelf::key_tree}) {
      if (shelf == storage::Shelf::keys) roots_.clear();
      const auto lockers = store.list(shelf, std::nullopt, 100'000);
      for (const LockerId& locker : *lockers) {
        EXPECT_TRUE(store.scan(shelf, locker, {}, {}, [&](ByteView key, ByteView value) {
          if (shelf == storage::Shelf::keys) roots_.emplace_back(value);
          if (shelf == storage::Shelf::key_tree) values_[{locker, Bytes(key)}].emplace(value);
          return true;
        }));
      }
    }
  }

  /// Follows every version of the trunk and of the branch from the roots that are left.
  bool reveal(const LockerId& id) {
    std::vector<Key256> keys;
    keys.reserve(roots_.size());
    for (const Bytes& root : roots_) keys.push_back(std::move(*Key256::from(root)));
    LockerId trunk{}, branch{};
    trunk.bytes.back() = 2;
    branch.bytes.front() = id.bytes[0];
    branch.bytes.back() = 1;
    keys = open_all(open_all(keys, trunk, id.bytes[0]), branch, id.bytes[1]);
    Bytes plain;
    return std::ranges::any_of(values_[{leaf_of(id), Bytes(id.view())}], [&](const Bytes& sealed) {
      return unseal_with_any(keys, key_entry_context(id.view()), sealed, plain);
    });
  }

 private:
  std::vector<Key256> open_all(const std::vector<Key256>& keys, const LockerId& node, std::uint8_t slot) {
    std::vector<Key256> out;
    for (const Bytes& sealed : values_[{node, "node"}]) {
      Bytes plain;
      if (!unseal_with_any(keys, "key tree node " + Bytes(node.view()), sealed, plain)) continue;
      const auto opened = KeyNode::decode(plain);
      if (!opened) continue;
      for (const Key256& key : opened->keys(slot)) out.push_back(key.copy());
    }
    return out;
  }

  std::vector<Bytes> roots_;
  std::map<std::pair<LockerId, Bytes>, std::set<Bytes>> values_;
};

/// Few branches and leaves, so that they are shared.
LockerId crowded_id(unsigned number) {
  LockerId id{};
  id.bytes[0] = static_cast<std::uint8_t>(number % 3);
  id.bytes[1] = static_cast<std::uint8_t>(number % 2);
  id.bytes[7] = static_cast<std::uint8_t>(number);
  id.bytes[8] = static_cast<std::uint8_t>(number >> 8u);
  id.bytes[9] = 1;
  return id;
}

Bytes secret_of(const LockerId& id) { return "secret of " + to_hex(id.view()); }

class KeyTreeTest : public ::testing::Test {
 protected:
  Result<void> add(const LockerId& id) {
    return tree->update({&id, 1}, [&](std::size_t, const auto&) { return std::optional(secret_of(id)); }).front();
  }
  void add_first(unsigned count) {
    for (unsigned n = 0; n < count; ++n) ASSERT_TRUE(add(crowded_id(n)));
  }
  static void expect_found(KeyTree& in, const LockerId& id) {
    const auto found = in.find(id);
    ASSERT_TRUE(found) << found.error().text();
    EXPECT_EQ(*found, secret_of(id));
  }
  void restart() { tree = std::make_unique<KeyTree>(*store); }

  storage::MemoryFaults faults;
  std::unique_ptr<storage::Store> store = storage::open_memory(&faults);
  std::unique_ptr<KeyTree> tree = std::make_unique<KeyTree>(*store);
  Remains remains;
};

TEST_F(KeyTreeTest, NoEarlierVersionOfAnythingRevealsAShreddedSecret) {
  add_first(24);
  const LockerId gone = crowded_id(7);
  remains.collect(*store);
  ASSERT_TRUE(remains.reveal(gone));
  ASSERT_TRUE(tree->shred({&gone, 1}));
  remains.collect(*store);
  EXPECT_FALSE(remains.reveal(gone));
  restart();
  EXPECT_EQ(*tree->find(gone), std::nullopt);
  for (unsigned n = 0; n < 24; ++n) {
    if (n == 7) continue;
    expect_found(*tree, crowded_id(n));
    EXPECT_TRUE(remains.reveal(crowded_id(n)));
  }
}

/// Each attempt fails at a random write, and `remains` sees the state after it. Other writes come in between.
TEST_F(KeyTreeTest, AnyNumberOfFailuresLosesNothingAndARepeatFinishes) {
  std::mt19937_64 random(printed_seed());
  unsigned added = 40;
  add_first(added);
  std::set<unsigned> shredded;
  for (unsigned round = 0; round < 25; ++round) {
    const std::array numbers{round, static_cast<unsigned>(added - 1)};
    const std::array ids{crowded_id(numbers[0]), crowded_id(numbers[1])};
    shredded.insert(numbers.begin(), numbers.end());
    for (bool is_done = false; !is_done;) {
      remains.collect(*store);
      const Mode mode = random() % 2 == 0 ? Mode::before : Mode::after;
      faults.fail_write(1 + random() % 14, mode);
      is_done = tree->shred(ids).has_value();
      faults.fail_write(1, mode, 0);
      remains.collect(*store);
      if (random() % 3 == 0) faults.crash();
      if (random() % 3 == 0 || mode == Mode::after) restart();
      ASSERT_TRUE(add(crowded_id(added++)));
    }
    remains.collect(*store);
    KeyTree reader(*store);
    for (unsigned n = 0; n < added; ++n) {
      ASSERT_EQ(remains.reveal(crowded_id(n)), !shredded.contains(n)) << "round " << round << ", secret " << n;
      if (!shredded.contains(n)) expect_found(reader, crowded_id(n));
    }
  }
}

TEST_F(KeyTreeTest, ShreddingChangesOnlyThePathToTheSecret) {
  add_first(24);
  const auto versions = [&] {
    std::map<LockerId, storage::Version> out;
    const auto lockers = store->list(storage::Shelf::key_tree, std::nullopt, 100);
    for (const LockerId& locker : *lockers) out[locker] = *store->version(storage::Shelf::key_tree, locker);
    return out;
  };
  const auto before = versions();
  const LockerId gone = crowded_id(7);
  ASSERT_TRUE(tree->shred({&gone, 1}));
  EXPECT_EQ(std::ranges::count_if(versions(), [&](const auto& now) { return before.at(now.first) != now.second; }), 3)
      << "one leaf, its branch and the trunk";
}

TEST_F(KeyTreeTest, AnotherProcessReadsWhileKeysAreReplacedAndAdded) {
  add_first(60);
  KeyTree follower(*store);
  std::atomic<bool> stop = false;
  std::atomic<unsigned> added = 60;
  {
    const std::jthread reader([&] {
      for (unsigned n = 0; !stop; ++n) expect_found(follower, crowded_id(50 + n % 10));
    });
    const std::jthread writer([&] {
      for (; !stop && added < 600; ++added) {
        EXPECT_TRUE(add(crowded_id(added)));
        std::this_thread::yield();
      }
    });
    for (unsigned n = 0; n < 50; ++n) {
      const LockerId id = crowded_id(n);
      // The writer may win the same leaf too often. An erasure is then retried.
      auto done = tree->shred({&id, 1});
      while (!done && done.error().slug == "vault.key_tree.contended") done = tree->shred({&id, 1});
      EXPECT_TRUE(done);
      if (n % 7 == 0) follower.forget();
    }
    stop = true;
  }
  restart();
  for (unsigned n = 50; n < added; ++n) expect_found(*tree, crowded_id(n));
}

TEST_F(KeyTreeTest, DamageIsReportedAndDoesNotBlockANeighboursErasure) {
  add_first(13);
  const LockerId damaged = crowded_id(0), gone = crowded_id(6);
  const storage::LockerChange change{
      storage::Shelf::key_tree, leaf_of(damaged), storage::kAnyVersion, {{Bytes(damaged.view()), "short"}}, {}};
  ASSERT_TRUE(store->apply({&change, 1}).front());
  EXPECT_EQ(tree->find(damaged).error().slug, "vault.key_tree.damaged");
  ASSERT_TRUE(tree->shred({&gone, 1}));
  expect_found(*tree, crowded_id(12));
  ASSERT_TRUE(store->remove(storage::Shelf::keys, kTreeRootLockers));
  restart();
  EXPECT_EQ(tree->check().error().slug, "vault.key_tree.damaged");
}

TEST_F(KeyTreeTest, ATreeWithoutItsTrunkIsNotTakenForANewOne) {
  add_first(2);
  LockerId trunk{};
  trunk.bytes.back() = 2;
  ASSERT_TRUE(store->remove(storage::Shelf::key_tree, trunk));
  restart();
  EXPECT_EQ(tree->check().error().slug, "vault.key_tree.damaged");
}

// ---- The migration of key lockers

class KeyMigration : public VaultTest {
 protected:
  static constexpr int kSubjects = 1100;  // three steps

  KeyMigration() {
    for (int n = 0; n < kSubjects; ++n) EXPECT_TRUE(put(name(n), record_of({{1, name(n)}})));
    downgrade();
  }
  static std::string name(int n) { return "s" + std::to_string(n); }

  /// Leaves the keys as an earlier release stored them.
  void downgrade() {
    WrappedKeys keys(*store);
    ASSERT_TRUE(keys.open());
    std::vector<storage::LockerChange> changes{
        {storage::Shelf::keys, kVaultLocker, storage::kAnyVersion, {}, {Bytes(kMigratedItem)}}};
    ASSERT_TRUE(keys.visit([&](const LockerId& locker, ByteView wrapped) {
      changes.push_back({storage::Shelf::keys, locker, 0, {{Bytes(kKeyItem), Bytes(wrapped)}}, {}});
      return true;
    }));
    for (const auto& applied : store->apply(changes)) ASSERT_TRUE(applied);
    ASSERT_TRUE(store->remove(storage::Shelf::key_tree, *store->list(storage::Shelf::key_tree, std::nullopt, 100'000)));
    ASSERT_TRUE(store->remove(storage::Shelf::keys, kTreeRootLockers));
    vault.reset();
  }
  Result<void> migrate() {
    HF_CHECK(Vault::create(*store, *roots, clock, [this](unsigned percent) { progress.push_back(percent); }));
    return {};
  }
  std::vector<unsigned> progress;
  void erase(int n) {
    const auto erasure = vault->lifecycle().begin_erasure(*vault->open(name(n)));
    ASSERT_TRUE(erasure && vault->lifecycle().finish_erasures({&*erasure, 1}));
  }
  void expect_all_from(int first) {
    restart();
    for (int n = 0; n < kSubjects; ++n) {
      const auto found = read(name(n));
      ASSERT_EQ(found.has_value(), n >= first) << name(n);
      if (!found) {
        EXPECT_TRUE(is_unknown(found.error()));
      }
    }
  }
};

TEST_F(KeyMigration, EndsBeforeTheVaultOpens) {
  EXPECT_TRUE(Vault::holdings(*store)->subject_keys);
  EXPECT_TRUE(Vault::check_keys(*store, *roots));
  EXPECT_TRUE(store->list(storage::Shelf::key_tree, std::nullopt, 1)->empty()) << "a check migrates nothing";
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(progress.size() > 2 && std::ranges::is_sorted(progress) && progress.back() == 100);
  EXPECT_LE(store->list(storage::Shelf::keys, std::nullopt, 10)->size(), 2u) << "the vault's own key and the root";
  expect_all_from(0);
  for (int n = 0; n < 10; ++n) erase(n);
  EXPECT_EQ(vault->keys().rotate_root_key()->keys, kSubjects - 10 + 1);
  expect_all_from(10);
}

TEST_F(KeyMigration, ContinuesAfterACrashAtAnyWrite) {
  std::mt19937_64 random(printed_seed());
  for (bool is_done = false; !is_done;) {
    const Mode mode = random() % 2 == 0 ? Mode::before : Mode::after;
    faults.fail_write(1 + random() % 5, mode, 1000);
    is_done = migrate().has_value();
    faults.fail_write(1, mode, 0);
    if (random() % 2 == 0) faults.crash();
  }
  expect_all_from(0);
}

}  // namespace
}  // namespace holdfast::vault
