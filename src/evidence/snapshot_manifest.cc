#include "evidence/snapshot_manifest.h"

#include "base/hash.h"
#include "evidence/names.h"

// u32 format || u64 size || root || sized last chunk || chunk list, in format 2 only || SHA-256 of all before
// The chunk list: u8 side || varint count || for each: hash || u32 size || u8 whether it ends a piece

namespace holdfast::evidence {
namespace {

constexpr std::uint32_t kFormatWhole = 1, kFormatChunked = 2;

}  // namespace

std::string SnapshotManifest::chunk_name(const Hash& hash) const {
  return std::string(kSnapshotChunkPrefix) + std::to_string(side) + "/" + to_hex(hash.view());
}

std::uint64_t SnapshotManifest::state_bytes() const {
  std::uint64_t out = last_chunk.size();
  for (const Chunk& chunk : chunks) out += chunk.size_bytes;
  return out;
}

Bytes SnapshotManifest::encode() const {
  Bytes out;
  put_u32(out, chunks.empty() ? kFormatWhole : kFormatChunked);
  put_u64(out, size);
  out += root.view();
  put_sized(out, last_chunk);
  if (!chunks.empty()) {
    out.push_back(static_cast<char>(side));
    put_varint(out, chunks.size());
  }
  for (const Chunk& chunk : chunks) {
    out += chunk.hash.view();
    put_u32(out, chunk.size_bytes);
    out.push_back(chunk.ends_piece ? 1 : 0);
  }
  out += sha256(out).view();
  return out;
}

std::optional<SnapshotManifest> SnapshotManifest::decode(ByteView raw) {
  if (raw.size() < Hash::kSize) return std::nullopt;
  const ByteView content = raw.substr(0, raw.size() - Hash::kSize);
  if (sha256(content).view() != raw.substr(content.size())) return std::nullopt;
  ByteReader in(content);
  const std::uint32_t format = in.u32();
  if (format != kFormatWhole && format != kFormatChunked) return std::nullopt;
  SnapshotManifest out;
  out.size = in.u64();
  out.root = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
  out.last_chunk = in.sized();
  if (format == kFormatChunked) {
    out.side = in.u8();
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      Chunk& chunk = out.chunks.emplace_back();
      chunk.hash = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
      chunk.size_bytes = in.u32();
      chunk.ends_piece = in.u8() != 0;
    }
    if (out.side > 1 || out.chunks.empty()) return std::nullopt;
  }
  if (!in.done()) return std::nullopt;
  return out;
}

}  // namespace holdfast::evidence
