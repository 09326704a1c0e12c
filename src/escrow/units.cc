#include "escrow/units.h"

#include <algorithm>

#include "base/hash.h"
#include "escrow/frames.h"
#include "escrow/transfer_key.h"
#include "evidence/names.h"
#include "storage/copy.h"
#include "storage/file_store.h"
#include "storage/snapshot.h"

namespace holdfast::escrow {
namespace {

/// Smaller units make a fetch after scattered changes smaller, and each costs about 80 bytes.
constexpr std::uint32_t kUnitRowsMin = 6;
/// Keys travel whole in every fetch, so they gain nothing from small units.
constexpr std::uint32_t kRecordSpreadBits = 3, kKeySpreadBits = 7;
constexpr std::size_t kUnitBytes = 32U << 10, kFilePieceBytes = 4U << 20, kNamesPerPage = 256;
constexpr std::array<std::string_view, 10> kSkippedBlobs{"tile/",
                                                         "agreement/",
                                                         "order/",
                                                         "statement/",
                                                         evidence::kCheckpointPrefix,
                                                         evidence::kSnapshotPrefix,
                                                         evidence::kSnapshotChunkPrefix,
                                                         evidence::kSubjectIndexPrefix,
                                                         storage::kCopyMark,
                                                         kSeedBlob};

/// True for one name in 8, or one in 128 among keys, on every machine alike (FNV-1a).
bool ends_unit(ByteView name) {
  constexpr std::uint32_t kPrime = 16777619;
  std::uint32_t hash = 2166136261;
  for (const char byte : name) hash = (hash ^ static_cast<unsigned char>(byte)) * kPrime;
  return (hash * kPrime) >> (32 - (part_of(name) == Part::records ? kRecordSpreadBits : kKeySpreadBits)) == 0;
}

Bytes name_in(Part part, ByteView rest) { return Bytes(1, static_cast<char>(part)).append(rest); }

class Scanner {
 public:
  Scanner(const Key256& transfer_key, const UnitVisitor& visit)
      : id_key_(derive_key(transfer_key, "holdfast escrow unit ids")), visit_(visit) {}

  Result<void> lockers(storage::Snapshot& snapshot, Part part) {
    Bytes name;
    const auto add = [&](ByteView value) {
      add_row(name, value);
      const bool is_full = encoded_.size() >= kUnitBytes || (unit_.rows >= kUnitRowsMin && ends_unit(name));
      return is_full ? end_unit() : Result<void>();
    };
    const auto on_locker = [&](const storage::ListedLocker& locker) {
      name.assign(1, static_cast<char>(part)).append(locker.id.view());
      Bytes version;
      put_varint(version, locker.version);
      return add(version);
    };
    const auto on_item = [&](ByteView key, ByteView value) {
      name.replace(1 + LockerId::kSize, Bytes::npos, key);
      return add(value);
    };
    HF_CHECK(snapshot.walk(shelf_of(part), {on_locker, on_item}));
    return end_unit();
  }

  Result<void> blobs(const storage::Store& store) {
    for (std::string after;;) {
      HF_TRY(const std::vector<std::string> names, store.list_blobs("", after, kNamesPerPage));
      if (names.empty()) return {};
      for (const std::string& name : names) {
        const auto* const skipped =
            std::ranges::find_if(kSkippedBlobs, [&](std::string_view prefix) { return name.starts_with(prefix); });
        after = skipped == kSkippedBlobs.end() ? name : std::max(name, std::string(*skipped) + "z");
        if (skipped != kSkippedBlobs.end()) continue;
        HF_TRY(const std::optional<Bytes> content, store.get_blob(name));
        if (content) add_row(name_in(Part::blobs, name), *content);
        HF_CHECK(end_unit());
      }
    }
  }

  Result<void> files(const storage::FileStore& store) {
    for (std::optional<StoredFileId> after;;) {
      HF_TRY(const std::vector<storage::ListedFile> listed, store.list(after, kNamesPerPage));
      if (listed.empty()) return {};
      after = listed.back().id;
      for (const storage::ListedFile& file : listed) {
        for (std::uint64_t offset = 0; offset == 0 || offset < file.size_bytes; offset += kFilePieceBytes)
          HF_CHECK(file_piece(store, file, offset));
      }
    }
  }

  Hash finish() { return ids_.finish(); }

 private:
  void add_row(const Bytes& name, ByteView value) {
    if (unit_.rows++ == 0) unit_.first = name;
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(name, previous_).in1 - name.begin());
    put_varint(encoded_, shared);
    put_sized(encoded_, ByteView(name).substr(shared));
    put_sized(encoded_, value);
    previous_ = name;
  }

  void clear_unit() {
    unit_.rows = 0;
    encoded_.clear();
    previous_.clear();
  }

  Result<void> end_unit(const UnitReader& read = {}) {
    if (unit_.rows == 0) return {};
    unit_.id = digest_of(encoded_, id_key_.view());
    ids_.add(unit_.id.view());
    HF_CHECK(visit_(unit_, read ? read : UnitReader([this] { return Result<ByteView>(encoded_); })));
    clear_unit();
    return {};
  }

  Result<void> file_piece(const storage::FileStore& store, const storage::ListedFile& file, std::uint64_t offset) {
    Bytes name = name_in(Part::files, file.id.view()), size;
    put_u64(name, offset);
    put_u64(size, file.size_bytes);
    add_row(name, size);
    return end_unit([&]() -> Result<ByteView> {
      Bytes piece;
      const std::size_t wanted = std::min<std::uint64_t>(kFilePieceBytes, file.size_bytes - offset);
      if (wanted > 0) HF_CHECK(store.read(file.id, offset, wanted, piece));
      if (piece.size() != wanted) {
        return fail(Code::corrupt, "escrow.file.short", to_hex(file.id.view()),
                    "this uploaded file is shorter than the store lists it; run 'holdfast doctor'");
      }
      clear_unit();
      add_row(name, size + piece);
      return ByteView(encoded_);
    });
  }

  const Key256 id_key_;
  const UnitVisitor& visit_;
  Sha256 ids_;
  Unit unit_;
  Bytes encoded_, previous_;
};

bool is_row_name(ByteView name) {
  if (name.size() < 2 || name.size() > 1 + LockerId::kSize + storage::kItemKeyBytesMax) return false;
  if (part_of(name) <= Part::records) return name.size() > LockerId::kSize;
  if (part_of(name) == Part::files) return name.size() == 1 + StoredFileId::kSize + sizeof(std::uint64_t);
  return part_of(name) == Part::blobs &&
         std::ranges::none_of(kSkippedBlobs, [&](std::string_view each) { return name.substr(1).starts_with(each); });
}

}  // namespace

storage::Shelf shelf_of(Part part) {
  if (part == Part::keys) return storage::Shelf::keys;
  return part == Part::key_tree ? storage::Shelf::key_tree : storage::Shelf::records;
}

Result<Hash> scan_units(storage::Store& store, const Key256& transfer_key, const UnitVisitor& visit) {
  Scanner scanner(transfer_key, visit);
  HF_CHECK(storage::movable(store).read_snapshot([&](storage::Snapshot& snapshot) -> Result<void> {
    for (const Part part : {Part::keys, Part::key_tree, Part::records}) HF_CHECK(scanner.lockers(snapshot, part));
    HF_CHECK(scanner.blobs(store));
    return scanner.files(snapshot.files());
  }));
  return scanner.finish();
}

Result<std::vector<Row>> decode_rows(ByteView encoded) {
  std::vector<Row> out;
  ByteReader in(encoded);
  do {
    const ByteView previous = out.empty() ? ByteView() : ByteView(out.back().name);
    Row row{Bytes(previous.substr(0, in.varint())), {}};
    row.name += in.sized();
    row.value = in.sized();
    if (!in.ok() || row.name <= previous || !is_row_name(row.name) || out.size() > kUnitBytes) return damaged();
    out.push_back(std::move(row));
  } while (!in.done());
  return out;
}

}  // namespace holdfast::escrow
