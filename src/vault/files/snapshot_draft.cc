#include "vault/files/snapshot_draft.h"

#include <algorithm>

#include "base/hash.h"

namespace holdfast::vault {

SnapshotDraft::SnapshotDraft(SnapshotShelf& shelf, SnapshotContents previous)
    : shelf_(shelf), previous_(std::move(previous)) {
  for (const auto& [name, pieces] : previous_) {
    for (std::size_t i = 0; i < pieces.size(); ++i) known_[pieces[i].sha256] = {&pieces, i};
  }
}

// Without this check, every later snapshot would inherit a damaged piece.
bool SnapshotDraft::has_intact(const Hash& digest) {
  const auto found = known_.find(digest);
  if (found == known_.end()) return false;
  if (Bytes plain; !found->second.is_checked && !shelf_.read_piece(found->second.piece(), plain)) {
    known_.erase(found);
    return false;
  }
  found->second.is_checked = true;
  return true;
}

Result<std::vector<std::size_t>> SnapshotDraft::append(const std::string& part, ByteView batch) {
  std::vector<Hash> digests;
  std::set<Hash> unknown;
  std::vector<ByteView> sent;
  std::vector<std::size_t> needed;
  for (ByteReader in(batch); !in.done();) {
    const Hash digest = digests.emplace_back(Hash::from(in.take(Hash::kSize)).value_or(Hash{}));
    const ByteView bytes = in.sized();
    if (!in.ok() || (!bytes.empty() && sha256(bytes) != digest))
      return fail(Code::invalid, "vault.snapshot.batch", "", "a piece is incomplete, or does not match its digest");
    if (has_intact(digest) || !unknown.insert(digest).second) continue;
    bytes.empty() ? needed.push_back(digests.size() - 1) : sent.push_back(bytes);
  }
  if (!needed.empty()) return needed;
  HF_TRY(const std::vector<StoredFile> added, shelf_.add_pieces(sent));
  std::vector<StoredFile>& pieces = contents_[part];
  auto next = added.begin();
  for (const Hash& digest : digests) {
    const auto [known, is_new] = known_.try_emplace(digest, Known{&pieces, pieces.size(), true});
    pieces.push_back(is_new ? *next++ : known->second.piece());
  }
  return needed;
}

bool SnapshotDraft::reuse(const std::string& part) {
  const auto found = previous_.find(part);
  const auto is_intact = [this](const StoredFile& piece) { return has_intact(piece.sha256); };
  if (found == previous_.end() || !std::ranges::all_of(found->second, is_intact)) return false;
  std::vector<StoredFile>& pieces = contents_[part];
  for (const StoredFile& piece : found->second) pieces.push_back(known_.at(piece.sha256).piece());
  return true;
}

void SnapshotDraft::add_pieces_in_use(std::set<StoredFileId>& out) const {
  for (const auto& [digest, known] : known_) out.insert(known.piece().id);
}

}  // namespace holdfast::vault
