// Items in the index's locker:
//   'h' locker   a snapshot's header, encrypted under the key in that locker of the keys shelf
//   'n' file     a piece. It precedes the file's first byte, so that a crash leaks no file.
//   'al' name    a workload's lineage
// A complete piece also has a 'k' item, and is given up by a 'g' item, like an uploaded file (files.cc).
#include "vault/files/snapshot_shelf.h"

#include <zstd.h>

#include <algorithm>
#include <deque>

#include "vault/files/file_segments.h"
#include "vault/index/index_items.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kSeedItem = "seed";
constexpr std::size_t kSnapshotItemsPerPage = 1024, kFileWriteBytes = 1U << 20;
/// Contents of format 2 begin with what 0.5.0 takes for a damaged piece, so that it never serves compressed bytes.
constexpr ByteView kContentsFormat2("\0\1\0", 3);
/// In a header, the members that 0.5.0 lacks follow the names of the parts, behind this byte.
constexpr char kHeaderExtension = '\n';

Bytes header_item(const LockerId& locker) { return "h" + Bytes(locker.view()); }
Bytes held_piece_item(ByteView id) { return "k" + Bytes(id) + "snapshot"; }

std::unexpected<Error> damaged_snapshot() {
  return fail(Code::corrupt, "vault.snapshot.damaged", "", "a workload's snapshot is damaged; use another snapshot");
}

Result<void> visit_pages(const storage::Store& store, const char* prefix,
                         const std::function<Result<void>(const std::vector<storage::Item>&)>& visit) {
  for (storage::LockerRead read{kIndexLocker, std::nullopt, prefix, kSnapshotItemsPerPage};;) {
    HF_TRY(const storage::LockerContent page, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
    HF_CHECK(visit(page.items));
    if (page.items.size() < read.limit) return {};
    read.after = page.items.back().key;
  }
}

StoredFile take_piece(ByteReader& in) {
  std::optional<StoredFile> piece = StoredFile::decode(in.sized());
  if (!piece) in.fail();
  return std::move(piece).value_or(StoredFile());
}

SnapshotPiece piece_in(const StoredFile& file) {
  using Key = decltype(SnapshotPiece::key);
  const auto size = static_cast<std::uint32_t>(file.size_bytes);
  return {file.id, Key::from(file.key).value_or(Key()), file.sha256, size, size};
}

SnapshotPiece take_format2_piece(ByteReader& in) {
  SnapshotPiece out;
  const auto fill = [&in](auto& bytes) { std::ranges::copy(in.take(bytes.size()), bytes.begin()); };
  fill(out.id.bytes);
  fill(out.key.bytes);
  fill(out.digest.bytes);
  out.size_bytes = in.u32();
  out.stored_bytes = in.u32();
  return out;
}

/// Empty unless it saves a tenth, which pictures and videos do not.
Bytes compress_piece(ByteView piece) {
  Bytes out(piece.size() / 10 * 9, '\0');
  const std::size_t size = ZSTD_compress(out.data(), out.size(), piece.data(), piece.size(), 1);
  return ZSTD_isError(size) != 0 ? Bytes() : out.substr(0, size);
}

Bytes encode_snapshot_header(const SnapshotHeader& header) {
  Bytes out;
  put_varint(out, header.id);
  put_sized(out, header.workload);
  put_sized(out, header.machine);
  put_u32(out, header.version);
  for (const UnixMillis time : {header.at, header.until, header.restored_at})
    put_u64(out, static_cast<std::uint64_t>(time));
  put_varint(out, header.size_bytes);
  put_varint(out, header.is_final ? 1 : 0);
  put_sized(out, header.contents.encode());
  for (const std::string& part : header.parts) put_sized(out, part);
  Bytes extension(1, kHeaderExtension);
  put_varint(extension, header.is_marked ? 1 : 0);
  put_varint(extension, header.check_turn);
  put_sized(out, extension);
  return out;
}

Result<SnapshotHeader> decode_snapshot_header(ByteView encoded) {
  ByteReader in(encoded);
  SnapshotHeader out;
  out.id = in.varint();
  out.workload = in.sized();
  out.machine = in.sized();
  out.version = in.u32();
  for (UnixMillis* time : {&out.at, &out.until, &out.restored_at}) *time = static_cast<UnixMillis>(in.u64());
  out.size_bytes = in.varint();
  out.is_final = in.varint() != 0;
  out.contents = take_piece(in);
  while (in.ok() && !in.done()) out.parts.emplace_back(in.sized());
  if (!out.parts.empty() && out.parts.back().starts_with(kHeaderExtension)) {
    ByteReader extension(ByteView(out.parts.back()).substr(1));
    out.is_marked = extension.varint() != 0;
    out.check_turn = extension.varint();
    out.parts.pop_back();
  }
  if (!in.ok()) return damaged_snapshot();
  return out;
}

}  // namespace

std::unexpected<Error> malformed_piece() {
  return fail(Code::invalid, "vault.snapshot.batch", "", "a piece is incomplete, or does not match its digest");
}

SnapshotShelf::SnapshotShelf(storage::Store& store, const Vault& vault)
    : store_(store), secret_(vault.derive_secret("snapshots of workloads")) {}

Result<std::optional<Key256>> SnapshotShelf::key_of(const LockerId& locker) const {
  HF_TRY(std::optional<Bytes> seed, store_.get(storage::Shelf::keys, locker, kSeedItem));
  if (!seed) return std::optional<Key256>();
  std::optional<Key256> key = derive_key(secret_, *seed);
  wipe(*seed);
  return key;
}

Result<std::vector<SnapshotHeader>> SnapshotShelf::list() const {
  std::vector<SnapshotHeader> out;
  const auto add = [&](const std::vector<storage::Item>& items) -> Result<void> {
    for (const storage::Item& item : items) {
      const LockerId locker = LockerId::from(ByteView(item.key).substr(1)).value_or(LockerId());
      HF_TRY(const std::optional<Key256> key, key_of(locker));
      // Nothing can read a snapshot whose header is damaged, and it must not block the others.
      const Bytes encoded = key ? index_items::opened(*key, item.key, item.value).value_or(Bytes()) : Bytes();
      if (encoded.empty()) continue;
      HF_TRY(out.emplace_back(), decode_snapshot_header(encoded));
      out.back().locker = locker;
    }
    return {};
  };
  HF_CHECK(visit_pages(store_, "h", add));
  std::ranges::sort(out, std::greater(), &SnapshotHeader::id);
  return out;
}

Result<void> SnapshotShelf::read_file(const StoredFile& file, Bytes& out) const {
  FileReader reader(store_.files(), file);
  for (const std::size_t start = out.size(); out.size() - start < file.size_bytes;) {
    HF_TRY(const auto segments, reader.read(out.size() - start, file.size_bytes));
    for (const Bytes& segment : segments) out += segment;
  }
  return {};
}

Result<void> SnapshotShelf::read_piece(const SnapshotPiece& piece, Bytes& out) const {
  const StoredFile file{piece.id, Bytes(piece.key.view()), piece.stored_bytes, {}, {}, {}};
  if (piece.stored_bytes == piece.size_bytes) return read_file(file, out);
  Bytes frame;
  HF_CHECK(read_file(file, frame));
  const std::size_t start = out.size();
  out.resize(start + piece.size_bytes);
  if (ZSTD_decompress(&out[start], piece.size_bytes, frame.data(), frame.size()) == piece.size_bytes) return {};
  return damaged_snapshot();
}

Result<SnapshotContents> SnapshotShelf::contents(const SnapshotHeader& header) const {
  Bytes encoded;
  encoded.reserve(header.contents.size_bytes);
  HF_CHECK(read_file(header.contents, encoded));
  SnapshotContents out;
  const bool is_format2 = encoded.starts_with(kContentsFormat2);
  ByteReader in(ByteView(encoded).substr(is_format2 ? kContentsFormat2.size() : 0));
  while (in.ok() && !in.done()) {
    std::vector<SnapshotPiece>& pieces = out[std::string(in.sized())];
    std::uint64_t left = in.varint();
    pieces.reserve(std::min<std::uint64_t>(left, in.left()));
    for (; left > 0 && in.ok(); --left)
      pieces.push_back(is_format2 ? take_format2_piece(in) : piece_in(take_piece(in)));
  }
  if (!in.ok()) return damaged_snapshot();
  return out;
}

Result<void> SnapshotShelf::check(const SnapshotHeader& header, std::set<StoredFileId>& checked,
                                  const std::function<void()>& on_piece) const {
  if (checked.contains(header.contents.id)) return {};
  HF_TRY(const SnapshotContents parts, contents(header));
  for (const auto& [name, pieces] : parts) {
    for (const SnapshotPiece& piece : pieces) {
      if (checked.contains(piece.id)) continue;
      Bytes plain;
      HF_CHECK(read_piece(piece, plain));
      checked.insert(piece.id);
      on_piece();
    }
  }
  checked.insert(header.contents.id);
  return {};
}

Result<std::uint64_t> SnapshotShelf::check_all() const {
  HF_TRY(const std::vector<SnapshotHeader> all, list());
  std::set<StoredFileId> checked;
  for (const SnapshotHeader& header : all) HF_CHECK(check(header, checked, [] {}));
  return all.size();
}

Result<std::vector<StoredFile>> SnapshotShelf::add_files(std::span<const ByteView> files) {
  std::vector<StoredFile> out;
  if (files.empty()) return out;
  std::deque<FileWriter> writers;
  std::vector<StoredFileId> ids;
  storage::LockerChange begun = index_items::index_change(), complete = index_items::index_change();
  for (const ByteView bytes : files) {
    const ByteView id = ids.emplace_back(writers.emplace_back(store_.files(), "", "").file().id).view();
    begun.puts.push_back({"n" + Bytes(id), {}});
    complete.puts.push_back({held_piece_item(id), {}});
    put_u64(complete.puts.back().value, bytes.size());
  }
  HF_CHECK(index_items::write_entries(store_, std::move(begun)));
  for (const ByteView bytes : files) {
    FileWriter& writer = writers.front();
    HF_CHECK(store_.files().create(writer.file().id, bytes.size()));
    for (std::size_t at = 0; at < bytes.size(); at += kFileWriteBytes)
      HF_CHECK(writer.append(bytes.substr(at, kFileWriteBytes)));
    HF_CHECK(writer.finish_unsynced());
    out.push_back(writer.file());
    writers.pop_front();
  }
  HF_CHECK(store_.files().sync_all(ids));
  HF_CHECK(index_items::write_entries(store_, std::move(complete)));
  return out;
}

Result<std::vector<SnapshotPiece>> SnapshotShelf::add_pieces(std::span<const std::pair<Hash, ByteView>> pieces) {
  std::deque<Bytes> frames;
  std::vector<ByteView> stored;
  for (const auto& [digest, bytes] : pieces) {
    const Bytes& frame = frames.emplace_back(compress_piece(bytes));
    stored.push_back(frame.empty() ? bytes : ByteView(frame));
  }
  HF_TRY(const std::vector<StoredFile> files, add_files(stored));
  std::vector<SnapshotPiece> out;
  for (const auto& [digest, bytes] : pieces) {
    SnapshotPiece& piece = out.emplace_back(piece_in(files[out.size()]));
    piece.size_bytes = static_cast<std::uint32_t>(bytes.size());
    if (piece.size_bytes != piece.stored_bytes) piece.digest = sha256(bytes);
    if (piece.digest != digest) return malformed_piece();
  }
  return out;
}

Result<SnapshotHeader> SnapshotShelf::prepare(const SnapshotParts& parts) {
  SnapshotHeader out;
  Bytes encoded(kContentsFormat2);
  for (const auto& [name, pieces] : parts) {
    out.parts.push_back(name);
    put_sized(encoded, name);
    put_varint(encoded, pieces.size());
    encoded.reserve(encoded.size() + pieces.size() * sizeof(SnapshotPiece));
    for (const SnapshotPiece* piece : pieces) {
      encoded.append(piece->id.view()).append(piece->key.view()).append(piece->digest.view());
      put_u32(encoded, piece->size_bytes);
      put_u32(encoded, piece->stored_bytes);
      out.size_bytes += piece->size_bytes;
    }
  }
  const ByteView view = encoded;
  HF_TRY(std::vector<StoredFile> stored, add_files({&view, 1}));
  out.contents = std::move(stored.front());
  random_bytes(out.locker.bytes.data(), LockerId::kSize);
  std::ranges::copy(kSnapshotLockerPrefix, out.locker.bytes.begin());
  storage::LockerChange key{storage::Shelf::keys, out.locker, 0, {}, {}};
  key.puts.push_back({Bytes(kSeedItem), random_bytes(Key256::kSize)});
  HF_CHECK(store_.apply({&key, 1}).front());
  return out;
}

Result<void> SnapshotShelf::save(const SnapshotHeader& header) {
  HF_TRY(const std::optional<Key256> key, key_of(header.locker));
  if (!key) return damaged_snapshot();
  const Bytes item = header_item(header.locker);
  storage::LockerChange change = index_items::index_change();
  change.puts.push_back({item, record_entries::sealed_item(*key, item, encode_snapshot_header(header))});
  return index_items::write_entries(store_, std::move(change));
}

Result<void> SnapshotShelf::destroy_except(std::span<const SnapshotHeader> kept) {
  // A crash or a restore can leave a key without its header, or a header whose key is removed but not yet shredded.
  LockerId first;
  std::ranges::copy(kSnapshotLockerPrefix, first.bytes.begin());
  HF_TRY(const auto listed, store_.list(storage::Shelf::keys, first, kept.size() + kSnapshotItemsPerPage));
  std::set<LockerId> all(listed.begin(), listed.end());
  HF_CHECK(visit_pages(store_, "h", [&](const std::vector<storage::Item>& items) {
    for (const storage::Item& item : items) all.insert(LockerId::from(ByteView(item.key).substr(1)).value_or(first));
    return Result<void>();
  }));
  for (const SnapshotHeader& header : kept) all.erase(header.locker);
  if (all.empty()) return {};
  HF_CHECK(store_.shred(storage::Shelf::keys, std::vector<LockerId>(all.begin(), all.end())));
  storage::LockerChange change = index_items::index_change();
  for (const LockerId& locker : all) change.deletes.push_back(header_item(locker));
  return index_items::write_entries(store_, std::move(change));
}

Result<void> SnapshotShelf::free_pieces_except(std::span<const SnapshotHeader> kept, std::set<StoredFileId> in_use) {
  for (const SnapshotHeader& header : kept) {
    in_use.insert(header.contents.id);
    HF_TRY(const SnapshotContents parts, contents(header));
    for (const auto& [name, pieces] : parts) {
      for (const SnapshotPiece& piece : pieces) in_use.insert(piece.id);
    }
  }
  return visit_pages(store_, "n", [&](const std::vector<storage::Item>& items) {
    storage::LockerChange change = index_items::index_change();
    for (const storage::Item& item : items) {
      const ByteView id = ByteView(item.key).substr(1);
      if (in_use.contains(StoredFileId::from(id).value_or(StoredFileId()))) continue;
      change.deletes.insert(change.deletes.end(), {item.key, held_piece_item(id)});
      change.puts.push_back({"g" + Bytes(id), {}});
    }
    return index_items::write_entries(store_, std::move(change));
  });
}

Result<bool> SnapshotShelf::has_pieces() const {
  const storage::LockerRead read{kIndexLocker, std::nullopt, "n", 1};
  HF_TRY(const storage::LockerContent page, std::move(store_.fetch(storage::Shelf::records, {&read, 1}).front()));
  return !page.items.empty();
}

Result<Bytes> SnapshotShelf::lineage(const std::string& workload) const {
  HF_TRY(const std::optional<Bytes> stored, store_.get(storage::Shelf::records, kIndexLocker, "al" + workload));
  return stored.value_or("");
}

Result<void> SnapshotShelf::save_lineage(const std::string& workload, Bytes lineage) {
  storage::LockerChange change = index_items::index_change();
  change.puts.push_back({"al" + workload, std::move(lineage)});
  return index_items::write_entries(store_, std::move(change));
}

}  // namespace holdfast::vault
