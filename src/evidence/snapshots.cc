#include "evidence/snapshots.h"

#include <algorithm>

#include "base/hash.h"
#include "base/priority.h"
#include "evidence/names.h"

namespace holdfast::evidence {
namespace {

/// Above the ledger's usual piece. A longer piece is split, so the size of a blob does not limit it.
constexpr std::size_t kChunkBytesMax = 2u << 20;

Result<std::vector<std::string>> list_all(const storage::Store& store, std::string_view prefix) {
  constexpr std::size_t kPage = 1024;
  std::vector<std::string> out;
  for (;;) {
    HF_TRY(const auto page, store.list_blobs(prefix, out.empty() ? "" : out.back(), kPage));
    out.insert(out.end(), page.begin(), page.end());
    if (page.size() < kPage) return out;
  }
}

/// Nothing if it is missing or damaged. An error if the store cannot tell now.
Result<std::optional<SnapshotManifest>> read_manifest(const storage::Store& store, const std::string& name) {
  const auto raw = store.get_blob(name);
  if (!raw && raw.error().code != Code::corrupt) return std::unexpected<Error>(raw.error());
  if (!raw) return std::optional<SnapshotManifest>();
  const std::optional<Bytes>& bytes = *raw;
  return bytes ? SnapshotManifest::decode(*bytes) : std::nullopt;
}

StoredSnapshot summary_of(const SnapshotManifest& manifest) {
  return {.size = manifest.size, .state_bytes = manifest.state_bytes(), .side = manifest.side};
}

}  // namespace

Result<StoredSnapshot> find_snapshot(const storage::Store& store, const Tiles& tiles, std::uint64_t size,
                                     const std::function<Result<void>(const SnapshotManifest&)>& accept) {
  HF_TRY(const auto names, list_all(store, kSnapshotPrefix));
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    // The log holds everything that a snapshot does, so a bad one only means trying the next. An outage must not
    // count as that, because replaying a long log takes hours.
    HF_TRY(const auto manifest, read_manifest(store, *name));
    if (!manifest || manifest->size > size) continue;
    const auto root = root_of(manifest->size, tiles.hashes(manifest->size));
    if (!root && root.error().code == Code::unavailable) return std::unexpected<Error>(root.error());
    if (!root || *root != manifest->root) continue;
    const auto accepted = accept(*manifest);
    if (accepted) return summary_of(*manifest);
    if (accepted.error().code == Code::unavailable) return std::unexpected<Error>(accepted.error());
  }
  return StoredSnapshot{};
}

Result<void> restore_snapshot(const storage::Store& store, const SnapshotManifest& manifest, Follower& follower) {
  std::size_t next = 0;
  Bytes piece;
  Result<void> outage;  // the follower reports any failed read as a malformed snapshot
  const auto restored = follower.restore([&]() -> Result<ByteView> {
    piece.clear();
    while (next < manifest.chunks.size()) {
      const SnapshotManifest::Chunk& chunk = manifest.chunks[next++];
      const std::string name = manifest.chunk_name(chunk.hash);
      auto read = store.get_blob(name);
      if (!read && read.error().code == Code::unavailable) outage = std::unexpected<Error>(read.error());
      HF_TRY(const auto stored, std::move(read));
      if (!stored || sha256(*stored) != chunk.hash) {
        return fail(Code::corrupt, "evidence.snapshot.chunk", name,
                    "A chunk of the snapshot is missing or damaged. An older snapshot or the log is used instead.");
      }
      piece += *stored;
      if (chunk.ends_piece) return ByteView(piece);
    }
    if (next++ == manifest.chunks.size()) piece += manifest.last_chunk;
    return ByteView(piece);
  });
  return outage ? restored : outage;
}

Result<void> SnapshotStore::write(std::uint64_t size, const FrozenState& state) {
  auto written = write_and_replace(size, state);
  // Also after a failure, because the chunks of half a snapshot may be what fills the disk.
  auto deleted = delete_orphans();
  return written ? std::move(deleted) : std::move(written);
}

Result<void> SnapshotStore::write_and_replace(std::uint64_t size, const FrozenState& state) {
  SnapshotManifest manifest;
  manifest.size = size;
  manifest.side = newest_.side == 0 ? 1 : 0;
  HF_TRY(manifest.root, root_of(size, tiles_.hashes(size)));
  HF_CHECK(write_chunks(state, manifest));
  const storage::Blob blob{name_by_size(kSnapshotPrefix, size), manifest.encode()};
  HF_CHECK(put_replacing(blob));
  const StoredSnapshot previous = std::exchange(newest_, summary_of(manifest));
  HF_TRY(std::vector<std::string> outdated, list_all(store_, kSnapshotPrefix));
  std::erase(outdated, blob.name);
  std::erase(outdated, name_by_size(kSnapshotPrefix, previous.size));
  return outdated.empty() ? Result<void>() : store_.delete_blobs(outdated);
}

Result<void> SnapshotStore::write_chunks(const FrozenState& state, SnapshotManifest& manifest) {
  Result<void> outcome;
  bool ends_piece = true;
  // Each chunk waits in the manifest until it is known not to be the last.
  const auto store_waiting_chunk = [&]() -> Result<void> {
    const Hash hash = sha256(manifest.last_chunk);
    manifest.chunks.push_back({hash, static_cast<std::uint32_t>(manifest.last_chunk.size()), ends_piece});
    std::string name = manifest.chunk_name(hash);
    if (intact_.contains(name)) return {};
    HF_CHECK(put_replacing({name, manifest.last_chunk}));
    intact_.insert(std::move(name));
    return {};
  };
  state([&](ByteView piece) {
    while (outcome && !piece.empty()) {
      if (!manifest.last_chunk.empty()) outcome = store_waiting_chunk();
      manifest.last_chunk = piece.substr(0, kChunkBytesMax);
      piece.remove_prefix(manifest.last_chunk.size());
      ends_piece = piece.empty();
      yield_now_and_then();
    }
  });
  return outcome;
}

/// A blob that is already there with other bytes is damaged, or belongs to a snapshot that was rejected.
Result<void> SnapshotStore::put_replacing(const storage::Blob& blob) {
  auto put = store_.put_blobs({&blob, 1});
  if (put || (put.error().code != Code::conflict && put.error().code != Code::corrupt)) return put;
  HF_CHECK(store_.delete_blobs({&blob.name, 1}));
  return store_.put_blobs({&blob, 1});
}

Result<void> SnapshotStore::delete_orphans() {
  HF_TRY(std::vector<std::string> orphans, list_all(store_, kSnapshotChunkPrefix));
  // A chunk that was lost must be written again, or every later snapshot that lists it would be damaged too.
  std::erase_if(intact_, [&orphans](const std::string& name) { return !std::ranges::binary_search(orphans, name); });
  if (orphans.empty()) return {};
  HF_TRY(const auto manifests, list_all(store_, kSnapshotPrefix));
  std::set<std::string> listed;
  for (const std::string& name : manifests) {
    HF_TRY(const auto manifest, read_manifest(store_, name));
    if (!manifest) continue;
    for (const SnapshotManifest::Chunk& chunk : manifest->chunks) listed.insert(manifest->chunk_name(chunk.hash));
  }
  std::erase_if(orphans, [&listed](const std::string& name) { return listed.contains(name); });
  for (const std::string& name : orphans) intact_.erase(name);
  return orphans.empty() ? Result<void>() : store_.delete_blobs(orphans);
}

}  // namespace holdfast::evidence
