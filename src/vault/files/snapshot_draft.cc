#include "vault/files/snapshot_draft.h"

#include <algorithm>

namespace holdfast::vault {
namespace {

constexpr std::uint64_t kCheckTurns = 7, kSmallSnapshotBytes = 32U << 20;

}  // namespace

void SnapshotDraft::begin(const SnapshotHeader* previous, Check check, UnixMillis now) {
  abandon();
  began_at_ = now;
  oldest_at_ = std::min(oldest_at_, now);
  stored_bytes_ = 0;
  for (auto& [digest, known] : known_) known.needs_check = check == Check::all;
  if (!previous) return;
  turn_ = (previous->check_turn + (check == Check::none ? 0 : 1)) % kCheckTurns;
  const bool checks_all = check == Check::all || previous->size_bytes <= kSmallSnapshotBytes;
  for (const auto& [name, pieces] : shelf_.contents(*previous).value_or(SnapshotContents())) {
    for (const SnapshotPiece& piece : pieces) {
      Known& known = known_.try_emplace(piece.digest, Known{piece}).first->second;
      const bool has_turn = piece.digest.bytes.front() % kCheckTurns == turn_;
      known.needs_check = checks_all || (check == Check::in_turn && has_turn);
      known.is_in_part = known.piece.id == piece.id;
      previous_[name].push_back(&known);
    }
  }
}

bool SnapshotDraft::is_intact(Known& known) {
  if (Bytes plain; std::exchange(known.needs_check, false)) known.is_damaged = !shelf_.read_piece(known.piece, plain);
  return !known.is_damaged;
}

Result<std::vector<std::size_t>> SnapshotDraft::add(const std::string& part, ByteView batch, bool only_stages) {
  UnixMillis& part_staged_at = staged_at_[part] = began_at_;
  std::vector<Hash> digests;
  std::set<Hash> unknown;
  std::vector<std::pair<Hash, ByteView>> sent;
  std::vector<std::size_t> needed;
  for (ByteReader in(batch); !in.done();) {
    const Hash digest = digests.emplace_back(Hash::from(in.take(Hash::kSize)).value_or(Hash{}));
    const ByteView bytes = in.sized();
    if (!in.ok()) return malformed_piece();
    const auto found = known_.find(digest);
    if ((found != known_.end() && is_intact(found->second)) || !unknown.insert(digest).second) continue;
    bytes.empty() ? needed.push_back(digests.size() - 1) : sent.push_back(std::pair(digest, bytes));
  }
  if (needed.empty()) {
    HF_TRY(const std::vector<SnapshotPiece> added, shelf_.add_pieces(sent));
    for (const SnapshotPiece& piece : added) {
      known_[piece.digest] = {piece};
      stored_bytes_ += piece.size_bytes;
    }
  }
  if (only_stages) {
    for (const Hash& digest : digests) {
      const auto found = known_.find(digest);
      if (found == known_.end()) continue;
      found->second.staged_at = began_at_;
      found->second.part_staged_at = &part_staged_at;
    }
  } else if (needed.empty()) {
    std::vector<const SnapshotPiece*>& pieces = parts_[part];
    for (const Hash& digest : digests) {
      Known& known = known_.at(digest);
      known.is_in_part = true;
      pieces.push_back(&known.piece);
    }
  }
  return needed;
}

bool SnapshotDraft::reuse(const std::string& part) {
  const auto found = previous_.find(part);
  if (found == previous_.end() || !std::ranges::all_of(found->second, [this](Known* each) { return is_intact(*each); }))
    return false;
  std::vector<const SnapshotPiece*>& pieces = parts_[part];
  for (const Known* each : found->second) pieces.push_back(&each->piece);
  return true;
}

Result<SnapshotHeader> SnapshotDraft::prepare() {
  HF_TRY(SnapshotHeader out, shelf_.prepare(parts_));
  out.check_turn = turn_;
  return out;
}

void SnapshotDraft::abandon() {
  previous_.clear();
  parts_.clear();
  std::erase_if(known_, [](const auto& each) {
    const Known& known = each.second;
    return known.is_damaged || !known.part_staged_at || known.staged_at != *known.part_staged_at;
  });
  for (auto& [digest, known] : known_) known.is_in_part = false;
}

bool SnapshotDraft::forget_before(UnixMillis time) {
  if (time <= oldest_at_) return false;
  oldest_at_ = std::max(began_at_, time);
  bool has_forgotten = false;
  for (auto& [digest, known] : known_) {
    if (!known.part_staged_at || known.is_in_part || known.is_damaged) continue;
    if (known.staged_at >= time) {
      oldest_at_ = std::min(oldest_at_, known.staged_at);
      continue;
    }
    // The entry stays, because `previous_` may point to it.
    known = {.piece = {}, .is_damaged = true};
    has_forgotten = true;
  }
  return has_forgotten;
}

bool SnapshotDraft::has_unused_pieces() const {
  return std::ranges::any_of(known_, [](const auto& each) { return !each.second.is_in_part; });
}

void SnapshotDraft::add_pieces_in_use(std::set<StoredFileId>& out) const {
  for (const auto& [digest, known] : known_) out.insert(known.piece.id);
}

}  // namespace holdfast::vault
