#include <gtest/gtest.h>

#include <bit>
#include <random>

#include "escrow/receiver.h"
#include "escrow/sender.h"
#include "storage/file_store.h"
#include "storage/memory.h"
#include "storage/rocksdb/store.h"
#include "storage/scratch_test.h"

namespace holdfast::escrow {
namespace {

using storage::Shelf;

TEST(Sharing, ExactlyTheSetsThatReachTheThresholdGiveTheSecret) {
  constexpr unsigned kHolders = 5;
  for (int threshold = 2; std::cmp_less_equal(threshold, kHolders); ++threshold) {
    const Key256 secret = Key256::random();
    const auto shares = split_secret(secret, kHolders, static_cast<unsigned>(threshold));
    for (unsigned set = 1; set < 1U << kHolders; ++set) {
      std::map<std::size_t, Key256> given;
      for (unsigned i = 0; i < kHolders; ++i) {
        if ((set >> i & 1U) != 0) given.emplace(i, shares[i].copy());
      }
      EXPECT_EQ(join_secret(std::move(given)).view() == secret.view(), std::popcount(set) >= threshold) << set;
    }
  }
}

TEST(Sharing, OnlyTheRecipientOpensABox) {
  const SigningKey key = SigningKey::generate("a").value();
  const Bytes box = seal_to(key.verifier(), "share").value();
  EXPECT_EQ(open_sealed(key, box), "share");
  EXPECT_FALSE(open_sealed(SigningKey::generate("a").value(), box));
}

/// Reads through the Store interface, independently of the units.
std::map<Bytes, Bytes> contents_of(storage::Store& store) {
  constexpr std::size_t kAll = 100'000;
  std::map<Bytes, Bytes> out;
  for (const Shelf shelf : {Shelf::keys, Shelf::key_tree, Shelf::records}) {
    const auto lockers = store.list(shelf, std::nullopt, kAll).value();
    for (const LockerId& id : lockers) {
      const Bytes name = std::to_string(static_cast<int>(shelf)) + to_hex(id.view());
      out[name] = std::to_string(store.version(shelf, id).value());
      EXPECT_TRUE(store.scan(shelf, id, {}, {}, [&](ByteView key, ByteView value) {
        return out.emplace(name + Bytes(key), value).second;
      }));
    }
  }
  const auto blobs = store.list_blobs("", "", kAll).value();
  for (const std::string& name : blobs) out[name] = store.get_blob(name).value().value_or("");
  const auto files = store.files().list(std::nullopt, kAll).value();
  for (const auto& file : files) EXPECT_TRUE(store.files().read(file.id, 0, kAll, out[to_hex(file.id.view())]));
  return out;
}

void change_at_random(storage::Store& store, std::mt19937& random) {
  const auto number = [&](unsigned bound) { return std::to_string(random() % bound); };
  const auto shelf = static_cast<Shelf>(random() % storage::kShelves);
  const LockerId id = storage::locker(random() % 40);
  const std::string blob = "product/" + number(4);
  const StoredFileId file{{static_cast<unsigned char>(random() % 4)}};
  const auto choice = random() % 12;
  if (choice == 0) {
    ASSERT_TRUE(store.remove(shelf, id));
  } else if (choice == 1) {
    ASSERT_TRUE(store.delete_blobs({&blob, 1}) && store.files().remove(file));
  } else if (choice == 2) {
    const storage::Blob content{blob, number(1000)};
    ASSERT_TRUE(store.delete_blobs({&blob, 1}) && store.put_blobs({&content, 1}));
    ASSERT_TRUE(store.files().create(file, 100) && store.files().write(file, 0, Bytes(random() % 100, 'f')));
  } else {
    storage::LockerChange change{shelf, id, storage::kAnyVersion, {}, {number(3), number(100)}};
    for (auto left = choice == 3 ? 150 : random() % 2; left > 0; --left)
      change.puts.push_back({number(choice == 3 ? 100 : 3), number(1000)});
    ASSERT_TRUE(store.apply({&change, 1}).front());
  }
}

/// Returns how many units were sent. `meanwhile` runs after each unit.
Result<std::size_t> transfer(storage::Store& from, Receiver& to, const Key256& key,
                             const std::function<Result<void>()>& meanwhile) {
  HF_TRY(const Bytes known, to.begin());
  std::size_t sent = 0;
  HF_TRY(const Hash digest, scan_units(from, key, [&](const Unit& unit, const UnitReader& read) -> Result<void> {
           HF_CHECK(meanwhile());
           if (known.find(unit.id.view()) != Bytes::npos) return to.take({Frame::Kind::reference, unit.id});
           sent += part_of(unit.first) == Part::keys ? 0U : 1U;
           return to.take({Frame::Kind::unit, unit.id, encrypt(key, unit.id.view(), read().value())});
         }));
  HF_CHECK(to.finish(digest));
  return sent;
}

Result<void> nothing() { return {}; }

TEST(Transfer, MakesTheStoresEqualAfterAnyChangesAndInterruptions) {
  const Key256 key = Key256::random();
  for (unsigned seed = 0; seed < 6; ++seed) {
    const storage::Scratch scratch;
    auto from = storage::open_rocksdb(scratch / "data").value(), to = storage::open_memory();
    if (seed % 2 == 1) std::swap(from, to);
    std::mt19937 random(seed);
    for (const int changes : {200, 1, 5, 50, 200}) {
      for (int i = 0; i < changes; ++i) change_at_random(*from, random);
      Receiver interrupted(*to, key, key), receiver(*to, key, key);
      auto left = random() % 20;
      EXPECT_FALSE(transfer(*from, interrupted, key, [&] { return left-- == 0 ? damaged() : nothing(); }));
      ASSERT_TRUE(transfer(*from, receiver, key, nothing)) << seed;
      ASSERT_EQ(contents_of(*from), contents_of(*to)) << seed;
      EXPECT_EQ(transfer(*from, receiver, key, nothing).value(), 0U);
    }
  }
}

TEST(Transfer, FetchesAFileAgainThatACrashMayHaveDamaged) {
  const Key256 key = Key256::random();
  const auto from = storage::open_memory(), to = storage::open_memory();
  const StoredFileId first{{1}}, second{{2}};
  for (const StoredFileId& id : {first, second})
    ASSERT_TRUE(from->files().create(id, 4) && from->files().write(id, 0, "good"));
  Receiver interrupted(*to, key, key), receiver(*to, key, key);
  int left = 1;
  ASSERT_FALSE(transfer(*from, interrupted, key, [&] { return left-- == 0 ? damaged() : nothing(); }));
  ASSERT_TRUE(to->files().write(first, 0, "lost"));
  ASSERT_TRUE(transfer(*from, receiver, key, nothing));
  EXPECT_EQ(contents_of(*from), contents_of(*to));
}

TEST(Transfer, SendsTheLockersAsTheyWereAtItsStart) {
  const Key256 key = Key256::random();
  const storage::Scratch scratch;
  const auto from = storage::open_rocksdb(scratch / "data").value(), to = storage::open_memory();
  for (std::uint64_t i = 0; i < 200; ++i) ASSERT_TRUE(storage::put(*from, Shelf::records, i, "r", "old"));
  const auto before = contents_of(*from);
  Receiver receiver(*to, key, key);
  std::uint64_t next = 0;
  ASSERT_TRUE(transfer(*from, receiver, key, [&]() -> Result<void> {
    HF_CHECK(storage::put(*from, Shelf::records, next++, "r", "new"));
    return from->remove(Shelf::records, storage::locker(next++));
  }));
  EXPECT_EQ(contents_of(*to), before);
}

TEST(Transfer, AReaderOfFormat1OpensNeitherTheFirstUnitNorTheRootKeys) {
  const Key256 key = Key256::random();
  const storage::Scratch scratch;
  const auto from = storage::open_memory();
  for (const Shelf shelf : {Shelf::keys, Shelf::records}) ASSERT_TRUE(storage::put(*from, shelf, 7, "item", "value"));
  std::vector<std::pair<Bytes, Bytes>> sent;
  FrameParser parser([&](const Frame& frame) {
    sent.emplace_back(frame.id.view(), frame.payload);
    return Result<void>();
  });
  const auto roots = vault::FileRootKeys::create(scratch / "root.keys").value();
  const Signer log_key(SigningKey::generate("log").value());
  ASSERT_TRUE(send_store(*from, *roots, log_key, {{}, key.copy(), key.copy(), {}},
                         [&](const Bytes& piece) { return parser.take(piece); }));
  const std::pair<Bytes, Bytes> secrets{"secrets", Secrets{key.copy(), {}}.seal(key)};
  for (const auto& [context, sealed] : {sent.at(0), secrets}) {
    EXPECT_FALSE(decrypt(key, context, sealed));
    const Bytes plain = decrypt_keys(key, context, sealed).value();
    EXPECT_EQ(decrypt_keys(key, context, encrypt(key, context, plain)).value(), plain) << "format 1 still opens";
  }
}

TEST(Transfer, LeavesNoEarlierKeyOnTheReceiversDisk) {
  const Key256 key = Key256::random();
  const storage::Scratch scratch;
  const auto from = storage::open_memory(), to = storage::open_rocksdb(scratch / "data").value();
  Receiver receiver(*to, key, key);
  const Bytes earlier = random_bytes(32);
  for (const Bytes& root : {earlier, random_bytes(32)}) {
    ASSERT_TRUE(storage::put(*from, Shelf::keys, 1, "root", root));
    ASSERT_TRUE(transfer(*from, receiver, key, nothing));
    EXPECT_EQ(storage::grep(scratch / "data", earlier).empty(), root != earlier);
  }
}

}  // namespace
}  // namespace holdfast::escrow
