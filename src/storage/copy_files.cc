// The part of copy_store that copies uploaded files.
#include "base/hash.h"
#include "storage/copy_part.h"
#include "storage/file_store.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kFilePieceBytes = 4u << 20, kFilesPerPage = 1024;

/// A file's version is its size, so a copy that was interrupted within a file begins that file again.
class Uploads final : public CopyPart {
 public:
  using CopyPart::CopyPart;

 protected:
  /// Files can be large, and progress is reported after each batch.
  std::size_t batch_size() const override { return 4; }

  Result<std::vector<Thing>> list(const MovableStore& store, const Thing* after) const override {
    HF_TRY(const auto listed, store.files().list(after ? std::optional(id_of(*after)) : std::nullopt, kFilesPerPage));
    std::vector<Thing> out;
    out.reserve(listed.size());
    for (const ListedFile& each : listed) out.push_back({Bytes(each.id.view()), each.size_bytes});
    return out;
  }

  Result<void> copy(std::span<const Thing> things) override {
    FileStore& target = target_.files();
    for (const Thing& thing : things) {
      const StoredFileId id = id_of(thing);
      HF_CHECK(target.create(id, thing.version));
      HF_CHECK(
          visit_pieces(source_, id, [&](std::uint64_t at, ByteView piece) { return target.write(id, at, piece); }));
      HF_CHECK(target.sync(id));
      bytes_ += thing.version;
    }
    return {};
  }

  Result<void> drop(std::span<const Thing> things) override {
    for (const Thing& thing : things) HF_CHECK(target_.files().remove(id_of(thing)));
    return {};
  }

  Result<Hash> digest(const Store& store, const Thing& thing) const override {
    Sha256 hash;
    hash.add(thing.name);
    HF_CHECK(visit_pieces(store, id_of(thing), [&](std::uint64_t, ByteView piece) {
      hash.add(piece);
      return Result<void>();
    }));
    return hash.finish();
  }

 private:
  static StoredFileId id_of(const Thing& thing) { return StoredFileId::from(thing.name).value_or(StoredFileId()); }

  static Result<void> visit_pieces(const Store& store, const StoredFileId& id,
                                   const std::function<Result<void>(std::uint64_t offset, ByteView piece)>& visit) {
    Bytes piece;
    for (std::uint64_t offset = 0;; offset += piece.size()) {
      HF_CHECK(store.files().read(id, offset, kFilePieceBytes, piece));
      if (!piece.empty()) HF_CHECK(visit(offset, piece));
      if (piece.size() < kFilePieceBytes) return {};
    }
  }
};

}  // namespace

std::unique_ptr<CopyPart> copy_uploads(const MovableStore& source, MovableStore& target) {
  return std::make_unique<Uploads>(source, target);
}

}  // namespace holdfast::storage
