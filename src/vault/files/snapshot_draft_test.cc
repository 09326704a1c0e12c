#include "vault/files/snapshot_draft.h"

#include "base/hash.h"
#include "storage/file_store.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

class SnapshotDrafts : public VaultTest {
 protected:
  static Bytes batch_of(ByteView piece, bool has_bytes = true) {
    Bytes out(sha256(piece).view());
    put_sized(out, has_bytes ? piece : ByteView());
    return out;
  }
  void attempt(UnixMillis at, const std::map<std::string, Bytes>& parts) {
    pieces.begin(nullptr, SnapshotDraft::Check::in_turn, at);
    for (const auto& [name, piece] : parts) ASSERT_TRUE(pieces.add(name, batch_of(piece), true));
    pieces.abandon();
  }
  bool has(ByteView piece) { return pieces.add("probe", batch_of(piece, false), false).value().empty(); }

  SnapshotShelf shelf{*store, *vault};
  SnapshotDraft pieces{shelf};
};

TEST_F(SnapshotDrafts, FailedAttemptsKeepTheLastPiecesOfEachPartUntilTheyExpire) {
  attempt(10, {{"cache", "too old"}});
  attempt(20, {{"uploads", "photo"}, {"database", "monday"}});
  attempt(30, {{"database", "tuesday"}});
  EXPECT_TRUE(pieces.forget_before(15));
  EXPECT_TRUE(has("photo") && has("tuesday"));
  EXPECT_FALSE(has("monday") || has("too old"));
}

TEST_F(SnapshotDrafts, APieceIsCompressedAndMustMatchItsDigest) {
  const Bytes rows(10'000, 'r');
  EXPECT_FALSE(pieces.add("dump", batch_of(rows).replace(40, 1, "x"), false));
  ASSERT_TRUE(pieces.add("dump", batch_of(rows), false));
  const SnapshotPiece stored = shelf.contents(pieces.prepare().value()).value().at("dump").at(0);
  Bytes read;
  ASSERT_TRUE(shelf.read_piece(stored, read));
  EXPECT_EQ(read, rows);
  EXPECT_LT(stored.stored_bytes, 100U);
}

TEST_F(SnapshotDrafts, OneOfSevenSnapshotsChecksAPiece) {
  ASSERT_TRUE(pieces.add("uploads", batch_of("photo"), false));
  SnapshotHeader large = pieces.prepare().value();
  large.size_bytes = 1U << 30;
  ASSERT_TRUE(store->files().remove(shelf.contents(large).value().at("uploads").at(0).id));
  int found = 0;
  for (int i = 0; i < 7; ++i) {
    pieces.begin(&large, SnapshotDraft::Check::in_turn, i);
    found += has("photo") ? 0 : 1;
    large.check_turn = pieces.prepare().value().check_turn;
  }
  EXPECT_EQ(found, 1);
}

}  // namespace
}  // namespace holdfast::vault
