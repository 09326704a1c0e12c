#include "evidence/snapshots.h"

#include <latch>

#include "base/hash.h"
#include "evidence/log_test.h"
#include "evidence/names.h"
#include "evidence/recovery.h"
#include "evidence/snapshotter.h"

namespace holdfast::evidence {
namespace {

using Pieces = std::vector<Bytes>;

FrozenState frozen(Pieces pieces) {
  return [all = std::move(pieces)](const PieceSink& sink) {
    for (const Bytes& piece : all) sink(piece);
  };
}

/// A follower whose state is whatever the test says.
struct PieceFollower final : Follower {
  Result<void> admit(const Entry&) const override { return {}; }
  Result<void> follow(std::uint64_t, const Entry&) override {
    ++followed;
    return {};
  }
  FrozenState snapshot() const override {
    return [this, state = frozen(pieces)](const PieceSink& sink) {
      before_encoding();
      state(sink);
    };
  }
  Result<void> restore(const PieceSource& source) override {
    Pieces read;
    for (;;) {
      HF_TRY(const ByteView piece, source());
      if (piece.empty()) break;
      read.emplace_back(piece);
    }
    pieces = std::move(read);
    return {};
  }

  Pieces pieces;
  std::uint64_t followed = 0;
  std::function<void()> before_encoding = [] {};
};

/// A closed log of ten entries without a snapshot.
class Snapshots : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(bench.open());
    bench.grow(10);
    bench.log.reset();
    ASSERT_TRUE(store.delete_blobs(names(kSnapshotPrefix)));
    tail = load_tail(store).value();
    tiles = std::make_unique<Tiles>(store, *tail);
  }
  std::vector<std::string> names(std::string_view prefix) const { return store.list_blobs(prefix, "", 1000).value(); }
  /// As at a start.
  SnapshotStore writer() {
    PieceFollower follower;
    return {store, *tiles, replay(store, *tiles, 10, follower).value().snapshot};
  }
  Pieces restored() const {
    PieceFollower follower;
    EXPECT_TRUE(Log::read_prefix(store, follower));
    return follower.pieces;
  }
  void replace(const storage::Blob& blob) {
    ASSERT_TRUE(store.delete_blobs({&blob.name, 1}));
    ASSERT_TRUE(store.put_blobs({&blob, 1}));
  }

  Bench bench;
  storage::Store& store = *bench.store;
  std::unique_ptr<Tail> tail;
  std::unique_ptr<Tiles> tiles;
};

TEST_F(Snapshots, APieceMayBeLargerThanABlob) {
  const Pieces state{"first", Bytes(storage::kBlobBytesMax + 1, 'x'), "last"};
  ASSERT_TRUE(writer().write(10, frozen(state)));
  EXPECT_TRUE(restored() == state);
}

TEST_F(Snapshots, ReadsTheFormatOfEarlierReleases) {
  storage::Blob blob{name_by_size(kSnapshotPrefix, 7), {}};
  put_u32(blob.bytes, 1);
  put_u64(blob.bytes, 7);
  blob.bytes += root_of(7, tiles->hashes(7)).value().view();
  put_sized(blob.bytes, "state");
  blob.bytes += sha256(blob.bytes).view();
  replace(blob);
  EXPECT_EQ(restored(), Pieces{"state"});
}

TEST_F(Snapshots, StoresOnlyNewChunksAndKeepsTwoSnapshots) {
  SnapshotStore snapshots = writer();
  std::uint64_t writes = 0;
  for (std::uint64_t size = 1; size <= 5; ++size) {
    const Pieces state{"a", "b", "c", "d", "e", "f", std::to_string(size), "end"};
    writes = bench.faults.writes();
    ASSERT_TRUE(snapshots.write(size, frozen(state)));
    EXPECT_EQ(restored(), state);
  }
  EXPECT_EQ(bench.faults.writes() - writes, 4u) << "a chunk and a manifest are stored, and one of each is deleted";
  EXPECT_EQ(names(kSnapshotPrefix).size(), 2u);
  EXPECT_EQ(names(kSnapshotChunkPrefix).size(), 14u);
}

TEST_F(Snapshots, ADamagedChunkSpoilsOneSnapshotAndIsReplaced) {
  const Pieces older{"same", "older"}, newer{"same", "newer"}, newest{"same", "newest"};
  ASSERT_TRUE(writer().write(1, frozen(older)));
  ASSERT_TRUE(writer().write(2, frozen(newer)));
  const auto manifest = SnapshotManifest::decode(store.get_blob(names(kSnapshotPrefix).back()).value().value_or(""));
  replace({manifest.value_or(SnapshotManifest{}).chunk_name(sha256("same")), "sane"});
  EXPECT_EQ(restored(), older);
  ASSERT_TRUE(writer().write(3, frozen(newest)));
  EXPECT_EQ(restored(), newest);
  ASSERT_TRUE(store.delete_blobs(names(kSnapshotChunkPrefix)));
  EXPECT_EQ(restored(), Pieces{});
}

TEST_F(Snapshots, ACrashAtAnyWriteLeavesAWholeSnapshotAndTheNextStartDeletesOrphans) {
  const Pieces before{"a", "b", "end"}, after{"a", "c", "d", "end"};
  for (const auto mode : {MemoryFaults::Mode::before, MemoryFaults::Mode::after}) {
    for (std::uint64_t failing = 1; failing <= 7; ++failing) {
      SCOPED_TRACE(failing);
      ASSERT_TRUE(store.delete_blobs(names("snapshot")));
      ASSERT_TRUE(writer().write(1, frozen({"a", "z", "end"})));
      ASSERT_TRUE(writer().write(2, frozen(before)));
      bench.faults.fail_write(failing, mode, 1000);
      const bool is_written = writer().write(3, frozen(after)).has_value();
      EXPECT_EQ(is_written, failing == 7) << "three chunks, the manifest and two deletions";
      bench.faults.fail_write(0, mode, 0);
      bench.faults.crash();
      EXPECT_EQ(restored(), failing <= 4 ? before : after);

      std::make_unique<Snapshotter>(store, *tiles, LogOptions{}, StoredSnapshot{}).reset();
      std::set<std::string> listed;
      for (const std::string& name : names(kSnapshotPrefix)) {
        const auto manifest =
            SnapshotManifest::decode(store.get_blob(name).value().value_or("")).value_or(SnapshotManifest{});
        for (const auto& chunk : manifest.chunks) listed.insert(manifest.chunk_name(chunk.hash));
      }
      EXPECT_EQ(names(kSnapshotChunkPrefix), std::vector(listed.begin(), listed.end()));
    }
  }
}

TEST_F(Snapshots, CommitsAndSealingContinueWhileOneIsWritten) {
  std::latch begun(1), may_continue(1);
  std::once_flag first;
  PieceFollower follower;
  follower.before_encoding = [&] {
    std::call_once(first, [&] { begun.count_down(); });
    may_continue.wait();
  };
  bench.options.snapshot_every_entries = 20;
  bench.log = Log::open(store, log_key(), bench.clock, follower, bench.options).value();
  bench.grow(10);
  begun.wait();
  for (int i = 0; i < 3; ++i) bench.grow(30'000);  // more than may wait for the sealer
  EXPECT_TRUE(names(kSnapshotPrefix).empty());
  may_continue.count_down();
  bench.log.reset();
  EXPECT_EQ(names(kSnapshotPrefix).front(), name_by_size(kSnapshotPrefix, 20));
}

TEST_F(Snapshots, AFailedOneIsReported) {
  int failures = 0;
  LogOptions options;
  options.on_snapshot_failure = [&failures](const Error&) { ++failures; };
  bench.faults.fail_write(1, MemoryFaults::Mode::before, 1000);
  Snapshotter(store, *tiles, options, {}).begin(10, frozen({"a", "end"}));
  EXPECT_EQ(failures, 1);
}

TEST_F(Snapshots, ALargeStateIsWrittenLessOftenAndNotAtEachStop) {
  Snapshotter snapshotter(store, *tiles, {}, {.size = 5, .state_bytes = 512'000'000});
  EXPECT_FALSE(snapshotter.is_due(1'000'004));
  EXPECT_TRUE(snapshotter.is_due(1'000'005));
  ASSERT_TRUE(snapshotter.finish(10, PieceFollower()));
  EXPECT_TRUE(names(kSnapshotPrefix).empty());
}

TEST_F(Snapshots, AHeadStartReplacesTheSnapshotOnlyIfItFitsTheLog) {
  ASSERT_TRUE(writer().write(8, frozen({"stored"})));
  const auto start = [this](std::uint64_t size, UnixMillis last_at) {
    PieceFollower follower;
    EXPECT_TRUE(Log::read_prefix(store, follower, HeadStart{size, last_at, [&] { follower.pieces = {"kept"}; }}));
    return follower.pieces.at(0) + " + " + std::to_string(follower.followed);
  };
  const UnixMillis at = bench.clock.now();
  EXPECT_EQ(start(7, at), "kept + 3");
  EXPECT_EQ(start(10, at), "kept + 0");
  EXPECT_EQ(start(11, at), "stored + 2");
  EXPECT_EQ(start(7, at + 1), "stored + 2");
  EXPECT_EQ(start(0, 0), "stored + 2");
}

}  // namespace
}  // namespace holdfast::evidence
