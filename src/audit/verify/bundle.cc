#include "audit/verify/bundle.h"

#include <algorithm>

#include "evidence/formats/private_bundle.h"
#include "evidence/formats/tree.h"

namespace holdfast::verify {

using evidence::kTileWidth;
using evidence::TileId;

namespace {

bool is_log_fault(const Error& error) { return error.code == Code::not_found || error.code == Code::corrupt; }

/// A tile or bundle, whole; of one that is partial and gone, the full one, and then `wide` is set.
Result<Bytes> fetch_wide(Source& source, TileId id, std::size_t bytes_max, bool& wide, bool is_private = false) {
  const auto path = [&] { return is_private ? evidence::private_path(id) : id.path(); };
  auto bytes = source.get(path(), bytes_max);
  if (bytes || bytes.error().code != Code::not_found || id.width == kTileWidth) return bytes;
  id.width = kTileWidth;
  auto full = source.get(path(), bytes_max);
  wide = full.has_value();
  return wide ? std::move(full) : std::move(bytes);
}

struct Split {
  std::vector<ByteView> entries;
  bool cut = false;  ///< bytes follow that make no entry
};

/// The entries that can be split off, at most `most`.
Split split_leniently(ByteView bundle, std::size_t most) {
  Split out;
  ByteReader in(bundle);
  while (in.left() > 0 && out.entries.size() < most) {
    const ByteView entry = in.take(in.u16());
    out.cut = !in.ok();
    if (out.cut) break;
    out.entries.push_back(entry);
  }
  return out;
}

void fill(Bundle::Slot& slot, ByteView entry, Bundle::State state) {
  slot.state = state;
  if (evidence::leaf_of(entry).size() != entry.size()) {
    slot.malformed = "The leaf contains a line feed, which canonical JSON does not allow.";
    return;
  }
  auto decoded = evidence::Entry::decode(entry);
  if (decoded) {
    slot.entry = *std::move(decoded);
    if (const auto* const start = std::get_if<evidence::ServerStarted>(&slot.entry->event))
      slot.rules = start->rules.value_or(0);
    if (const auto* const adopted = std::get_if<evidence::AgreementAdopted>(&slot.entry->event))
      slot.rules = adopted->rules.value_or(0);
  } else {
    slot.rules = stated_revision(entry);
    slot.malformed = decoded.error().what;
  }
}

/// Gives each entry its slot. One that was taken out or put in shifts those behind it; they are found by their hashes,
/// so that only the one is named.
void align(Bundle& bundle, const std::vector<ByteView>& entries) {
  const std::vector<Hash>& tile = bundle.tile;
  const std::vector<Hash>& hashes = bundle.hashes;
  std::size_t next = 0;
  for (std::size_t i = 0; i < bundle.slots.size() && next < entries.size(); ++i) {
    if (tile.empty() || hashes[next] == tile[i]) {
      fill(bundle.slots[i], entries[next++], Bundle::State::good);
      continue;
    }
    const auto rest = tile.begin() + static_cast<std::ptrdiff_t>(i) + 1;
    if (std::find(rest, tile.end(), hashes[next]) != tile.end()) continue;  // its own slot comes later
    const auto later = std::find(hashes.begin() + static_cast<std::ptrdiff_t>(next) + 1, hashes.end(), tile[i]);
    if (later != hashes.end()) {
      bundle.surplus += static_cast<std::size_t>(later - hashes.begin()) - next;
      next = static_cast<std::size_t>(later - hashes.begin());
      fill(bundle.slots[i], entries[next++], Bundle::State::good);
    } else {
      fill(bundle.slots[i], entries[next++], Bundle::State::forged);
    }
  }
  bundle.surplus += entries.size() - next;
}

Result<void> reveal_all(Source& source, Bundle& bundle) {
  const auto is_withheld = [](const Bundle::Slot& slot) { return slot.entry && slot.entry->is_withheld(); };
  if (!source.has_private_parts() || std::ranges::none_of(bundle.slots, is_withheld)) return {};
  HF_TRY(const std::vector<Bytes> parts, fetch_private_parts(source, bundle.id));
  for (std::size_t i = 0; i < bundle.slots.size(); ++i) {
    Bundle::Slot& slot = bundle.slots[i];
    if (!is_withheld(slot)) continue;
    if (auto revealed = reveal(*slot.entry, parts[i]); !revealed) slot.private_fault = std::move(revealed).error();
  }
  return {};
}

}  // namespace

Result<std::vector<Bytes>> fetch_private_parts(Source& source, const TileId& id) {
  bool wide = false;
  const auto bytes = fetch_wide(source, id, evidence::kBundleBytesMax, wide, true);
  if (!bytes && !is_log_fault(bytes.error())) return std::unexpected(bytes.error());
  std::vector<Bytes> out;
  if (bytes) {
    const Split split = split_leniently(*bytes, id.width);
    out.assign(split.entries.begin(), split.entries.end());
  }
  out.resize(id.width);
  return out;
}

Result<void> reveal(evidence::Entry& entry, ByteView part) {
  if (!part.empty()) return entry.reveal(part);
  return fail(Code::corrupt, "evidence.private.missing", "",
              "The entry's private part is not served; ask the trustee for it, or bring this copy up to date with "
              "an auditor's certificate.");
}

Result<Bytes> fetch_entries(Source& source, const TileId& id) {
  bool wide = false;
  HF_TRY(Bytes bytes, fetch_wide(source, id, evidence::kBundleBytesMax, wide));
  if (!wide) return bytes;
  ByteReader in(bytes);
  for (std::size_t i = 0; i < id.width; ++i) in.take(in.u16());
  bytes.resize(bytes.size() - in.left());
  return bytes;
}

Result<std::vector<Hash>> fetch_tile(Source& source, const TileId& id) {
  bool wide = false;
  HF_TRY(const Bytes bytes, fetch_wide(source, id, kTileWidth * Hash::kSize, wide));
  const std::size_t wanted = std::size_t{id.width} * Hash::kSize;
  if (bytes.size() != wanted && bytes.size() != kTileWidth * Hash::kSize) {
    return fail(Code::corrupt, "evidence.tile.forged", id.path(), "the tile has the wrong size");
  }
  std::vector<Hash> out(id.width);
  for (std::size_t i = 0; i < out.size(); ++i)
    out[i] = *Hash::from(ByteView(bytes).substr(i * Hash::kSize, Hash::kSize));
  return out;
}

Result<Bundle> fetch_bundle(Source& source, std::uint64_t number, std::uint16_t width) {
  Bundle out;
  out.id = {false, 0, number, width};
  out.slots.resize(width);
  auto tile = fetch_tile(source, out.id);
  if (tile) {
    out.tile = *std::move(tile);
  } else if (!is_log_fault(tile.error())) {
    return std::unexpected(std::move(tile).error());
  }
  bool wide = false;
  const auto bytes = fetch_wide(source, {true, 0, number, width}, evidence::kBundleBytesMax, wide);
  // One more than can be right is enough to see that there are too many; the full bundle goes on behind a partial one.
  const std::size_t most = wide ? width : kTileWidth + 1;
  if (!bytes) {
    if (!is_log_fault(bytes.error())) return std::unexpected(bytes.error());
    return out;
  }
  out.served = true;
  const auto [entries, cut] = split_leniently(*bytes, most);
  out.hashes.reserve(entries.size());
  for (const ByteView entry : entries) out.hashes.push_back(evidence::leaf_hash(entry));
  align(out, entries);
  out.trailing = cut && entries.size() >= width;  // of fewer, one is missing, and that is said
  HF_CHECK(reveal_all(source, out));
  return out;
}

}  // namespace holdfast::verify
