// Items in the index's locker:
//   'h' locker   a snapshot's header, encrypted under the key in that locker of the keys shelf
//   'n' file     a piece. It precedes the file's first byte, so that a crash leaks no file.
// A complete piece also has a 'k' item, and is given up by a 'g' item, like an uploaded file (files.cc).
#include "vault/files/snapshot_shelf.h"

#include <algorithm>
#include <deque>

#include "vault/files/file_segments.h"
#include "vault/index/index_items.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kSeedItem = "seed";
constexpr std::size_t kSnapshotItemsPerPage = 1024;

Bytes header_item(const LockerId& locker) { return "h" + Bytes(locker.view()); }
Bytes held_piece_item(ByteView id) { return "k" + Bytes(id) + "snapshot"; }

tl::unexpected<Error> damaged_snapshot() {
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
  if (!in.ok()) return damaged_snapshot();
  return out;
}

}  // namespace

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

Result<void> SnapshotShelf::read_piece(const StoredFile& piece, Bytes& out) const {
  FileReader reader(store_.files(), piece);
  for (const std::size_t start = out.size(); out.size() - start < piece.size_bytes;) {
    HF_TRY(const auto segments, reader.read(out.size() - start, piece.size_bytes));
    for (const Bytes& segment : segments) out += segment;
  }
  return {};
}

Result<SnapshotContents> SnapshotShelf::contents(const SnapshotHeader& header) const {
  Bytes encoded;
  HF_CHECK(read_piece(header.contents, encoded));
  SnapshotContents out;
  ByteReader in(encoded);
  while (in.ok() && !in.done()) {
    std::vector<StoredFile>& pieces = out[std::string(in.sized())];
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) pieces.push_back(take_piece(in));
  }
  if (!in.ok()) return damaged_snapshot();
  return out;
}

Result<std::uint64_t> SnapshotShelf::check_all() const {
  HF_TRY(const std::vector<SnapshotHeader> all, list());
  std::set<StoredFileId> checked;
  for (const SnapshotHeader& header : all) {
    HF_TRY(const SnapshotContents parts, contents(header));
    for (const auto& [name, pieces] : parts) {
      for (const StoredFile& piece : pieces) {
        if (Bytes plain; checked.insert(piece.id).second) HF_CHECK(read_piece(piece, plain));
      }
    }
  }
  return all.size();
}

Result<std::vector<StoredFile>> SnapshotShelf::add_pieces(std::span<const ByteView> pieces) {
  std::deque<FileWriter> writers;
  storage::LockerChange begun = index_items::index_change(), complete = index_items::index_change();
  for (const ByteView piece : pieces) {
    const ByteView id = writers.emplace_back(store_.files(), "", "").file().id.view();
    begun.puts.push_back({"n" + Bytes(id), {}});
    complete.puts.push_back({held_piece_item(id), {}});
    put_u64(complete.puts.back().value, piece.size());
  }
  HF_CHECK(index_items::write_entries(store_, std::move(begun)));
  std::vector<StoredFile> out;
  for (const ByteView piece : pieces) {
    FileWriter& writer = writers.front();
    HF_CHECK(store_.files().create(writer.file().id, piece.size()));
    HF_CHECK(writer.append(piece));
    HF_CHECK(writer.finish());
    out.push_back(writer.file());
    writers.pop_front();
  }
  HF_CHECK(index_items::write_entries(store_, std::move(complete)));
  return out;
}

Result<SnapshotHeader> SnapshotShelf::prepare(const SnapshotContents& contents) {
  SnapshotHeader out;
  Bytes encoded;
  for (const auto& [name, pieces] : contents) {
    out.parts.push_back(name);
    put_sized(encoded, name);
    put_varint(encoded, pieces.size());
    for (const StoredFile& piece : pieces) {
      put_sized(encoded, piece.encode());
      out.size_bytes += piece.size_bytes;
    }
  }
  const ByteView view = encoded;
  HF_TRY(std::vector<StoredFile> stored, add_pieces({&view, 1}));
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
      for (const StoredFile& piece : pieces) in_use.insert(piece.id);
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

}  // namespace holdfast::vault
