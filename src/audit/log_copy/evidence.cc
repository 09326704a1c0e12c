#include "audit/log_copy/evidence.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/of_file.h"
#include "base/plain.h"
#include "evidence/formats/entry.h"
#include "evidence/formats/tile.h"
#include "ledger/ledger.h"
#include "audit/verify/auditor.h"
#include "audit/verify/bundle.h"
#include "audit/verify/lineage.h"

namespace holdfast::log_copy {
namespace {

using evidence::HashReader;
using evidence::kTileWidth;
using evidence::TileId;

constexpr std::size_t kCheckpointBytesMax = 64u << 10;

/// The bundle that entry `index` is in.
TileId bundle_of(std::uint64_t index, std::uint64_t size) {
  TileId id{.entries = true, .number = index / kTileWidth};
  id.width = static_cast<std::uint16_t>(std::min(size - id.number * kTileWidth, kTileWidth));
  return id;
}

}  // namespace

std::optional<VerifierKey> pinned_key(verify::Source& source, const evidence::Checkpoint& checkpoint) {
  if (checkpoint.size == 0) return std::nullopt;
  if (const auto keys = verify::read_lineage(source).log_keys(); keys.size() > 1) return keys.back();
  const TileId id = bundle_of(0, checkpoint.size);
  const auto bundle = verify::fetch_entries(source, id);
  const auto entries = bundle ? evidence::split_bundle(*bundle, id.width) : std::unexpected<Error>(bundle.error());
  const auto first = entries ? evidence::Entry::decode(entries->front()) : std::unexpected<Error>(entries.error());
  if (!first) return std::nullopt;
  ledger::Ledger ledger(verify::documents_of(source));
  ledger.apply(0, *first);
  return ledger.plan() ? ledger.plan()->log : std::nullopt;
}

Result<Evidence> Evidence::read(std::unique_ptr<verify::Source> source, std::string place,
                                std::optional<VerifierKey> key) {
  Evidence out;
  out.source = std::move(source);
  out.place = std::move(place);
  while (out.place.size() > 1 && out.place.ends_with('/')) out.place.pop_back();
  HF_TRY(out.note, out.source->get("checkpoint", kCheckpointBytesMax));
  const std::string where = out.place + "/checkpoint";
  HF_TRY(const Note note, of_file(Note::parse(out.note), where));
  HF_TRY(out.checkpoint, of_file(evidence::Checkpoint::parse(note.text), where));
  out.key = std::move(key);
  if (!out.key) {
    out.key = pinned_key(*out.source, out.checkpoint);
    out.pinned = true;
  }
  if (!out.key || evidence::open_checkpoint(out.note, *out.key)) return out;
  if (const auto keys = verify::read_lineage(*out.source).log_keys(); keys.size() > 1 && keys.back() != *out.key) {
    return fail(Code::corrupt, "evidence.key.changed", where,
                fmt::format("this log says that its key is now {}; check that with 'holdfast verify', then use that key",
                            to_plain(keys.back().text())));
  }
  return fail(
      Code::corrupt, "evidence.checkpoint.signature", where,
      fmt::format("this checkpoint is not signed by the log's key, {}, so nothing in this log can be trusted; fetch it "
                  "again, and contact its provider if the error persists",
                  out.key->text()));
}

Result<void> Evidence::require(std::uint64_t index) const {
  if (index < checkpoint.size) return {};
  return fail(Code::not_found, "cli.log.entry", std::to_string(index),
              fmt::format("the log has {}, numbered from 0", counted(checkpoint.size, "entry", "entries")));
}

std::unexpected<Error> Evidence::forged(const std::string& path) const {
  return fail(
      Code::corrupt, "evidence.tile.forged", place + "/" + path,
      "this file does not match the log's checkpoint, so it was damaged or forged; fetch the log from another source, "
      "and contact the provider of this copy");
}

Result<HashReader> Evidence::hashes() const {
  const auto read = std::make_shared<HashReader>();
  // A full tile is held up to the hash above it, which is looked up in the same way.
  const auto fetch = [this, above = read.get()](const TileId& id) -> Result<Bytes> {
    const auto tile = verify::fetch_tile(*source, id);
    if (!tile && tile.error().code == Code::corrupt) return forged(id.path());
    HF_CHECK(tile);
    if (id.width == kTileWidth) {
      HF_TRY(const Hash promised, (*above)(8 * (id.level + 1u), id.number));
      if (evidence::complete_root(*tile) != promised) return forged(id.path());
    }
    Bytes out;
    for (const Hash& hash : *tile) out += hash.view();
    return out;
  };
  *read = evidence::read_hashes(checkpoint.size, fetch);
  // The unfinished tiles, one a level, make up the root together: with it all that they hold is proven.
  HF_TRY(const Hash root, evidence::root_of(checkpoint.size, *read));
  if (root != checkpoint.root) {
    return fail(Code::corrupt, "evidence.root.wrong", place,
                "the newest tiles of this log do not match the root hash in its checkpoint, so a tile or the "
                "checkpoint was damaged or forged; fetch the log from another source, and contact the provider of this copy");
  }
  return HashReader([read](unsigned level, std::uint64_t index) { return (*read)(level, index); });
}

Result<Bytes> Evidence::entry(std::uint64_t index, const HashReader& hashes) const {
  HF_CHECK(require(index));
  const TileId id = bundle_of(index, checkpoint.size);
  HF_TRY(const Bytes bundle, verify::fetch_entries(*source, id));
  HF_TRY(const Hash leaf, hashes(0, index));
  const auto entries = evidence::split_bundle(bundle, id.width);
  if (!entries || evidence::leaf_hash((*entries)[index % kTileWidth]) != leaf) return forged(id.path());
  return Bytes((*entries)[index % kTileWidth]);
}

Result<void> Evidence::visit_entries(std::uint64_t begin, std::uint64_t end, const HashReader& hashes,
                                     const std::function<void(ByteView leaf, ByteView part)>& visit) const {
  for (std::uint64_t index = begin; index < end;) {
    HF_CHECK(require(index));
    const TileId id = bundle_of(index, checkpoint.size);
    HF_TRY(const Bytes bundle, verify::fetch_entries(*source, id));
    const auto leaves = evidence::split_bundle(bundle, id.width);
    if (!leaves) return forged(id.path());
    std::vector<Bytes> parts;
    for (std::size_t slot = index % kTileWidth; slot < id.width && index < end; ++slot, ++index) {
      const ByteView leaf = (*leaves)[slot];
      HF_TRY(const Hash promised, hashes(0, index));
      if (evidence::leaf_hash(leaf) != promised) return forged(id.path());
      auto decoded = evidence::Entry::decode(leaf);
      if (!source->has_private_parts() || !decoded || !decoded->is_withheld()) {
        visit(leaf, {});
        continue;
      }
      if (parts.empty()) {
        HF_TRY(parts, verify::fetch_private_parts(*source, id));
      }
      HF_CHECK(of_file(verify::reveal(*decoded, parts[slot]), "entry " + std::to_string(index)));
      visit(leaf, parts[slot]);
    }
  }
  return {};
}

}  // namespace holdfast::log_copy
