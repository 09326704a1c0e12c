#include "storage/rocksdb/file_backup.h"

#include <cerrno>
#include <fstream>
#include <functional>
#include <utility>

#include "storage/rocksdb/copy_places.h"

namespace holdfast::storage {
namespace {

namespace fs = std::filesystem;

constexpr const char* kFileManifest = "MANIFEST";
constexpr std::size_t kManifestRowBytes = StoredFileId::kSize + 8, kFilesPerListing = 4096;

Result<void> copy_upload(const fs::path& from, FileFolder& to, const StoredFileId& id, bool may_link) {
  HF_CHECK(to.prepare_name(id));
  const fs::path copy = to.path_of(id);
  std::error_code failed;
  // A link is as good as a copy, because the bytes of a file never change once they were acknowledged.
  if (may_link) fs::create_hard_link(from, copy, failed);
  if (!may_link || failed) fs::copy_file(from, copy, failed);
  if (failed) return disk_failure(copy, failed, ", from " + from.string());
  return {};
}

Result<void> sync_uploads(FileFolder& copy, const std::vector<StoredFileId>& ids) {
  if (copy.sync_all(ids)) return {};
  return disk_failure(copy.folder(), std::error_code(errno, std::system_category()));
}

std::unexpected<Error> incomplete_backup(const fs::path& path) {
  return fail(Code::corrupt, "storage.corrupt", path,
              "this part of the backup is missing or truncated, so nothing was restored. Copy the backup's folder "
              "'files' too, or use another backup");
}

Result<void> visit_manifest(const FileFolder& files, std::uint64_t count,
                            const std::function<Result<void>(const StoredFileId&)>& visit) {
  std::ifstream manifest(files.folder() / kFileManifest, std::ios::binary);
  for (Bytes row(kManifestRowBytes, '\0'); count > 0; --count) {
    if (!manifest.read(row.data(), kManifestRowBytes)) return incomplete_backup(files.folder() / kFileManifest);
    ByteReader in(row);
    const StoredFileId id = StoredFileId::from(in.take(StoredFileId::kSize)).value_or(StoredFileId());
    std::error_code failed;
    // An upload that went on after the backup may have made a linked file longer.
    if (fs::file_size(files.path_of(id), failed) < in.u64() || failed) return incomplete_backup(files.path_of(id));
    HF_CHECK(visit(id));
  }
  return {};
}

}  // namespace

Result<std::uint64_t> back_up_files(const FileFolder& files, const fs::path& backup) {
  FileFolder copy(backup / kFilesFolder);
  const fs::path path = copy.folder() / kFileManifest;
  std::ofstream manifest;
  std::uint64_t count = 0;
  for (std::optional<StoredFileId> after;;) {
    HF_TRY(const std::vector<ListedFile> listed, files.list(after, kFilesPerListing));
    if (listed.empty()) break;
    after = listed.back().id;
    std::vector<StoredFileId> batch;
    for (const auto& [id, size_bytes] : listed) {
      HF_CHECK(copy_upload(files.path_of(id), copy, id, true));
      if (count++ == 0) manifest.open(path, std::ios::binary);
      Bytes row(id.view());
      put_u64(row, size_bytes);
      manifest << row;
      batch.push_back(id);
    }
    HF_CHECK(sync_uploads(copy, batch));
  }
  if (count == 0) return count;
  if (!manifest.flush()) return disk_failure(path, std::make_error_code(std::errc::io_error));
  HF_CHECK(sync_copy(path));
  HF_CHECK(sync_copy(copy.folder()));
  return count;
}

Result<void> check_backed_up_files(const fs::path& backup, std::uint64_t count) {
  return visit_manifest(FileFolder(backup / kFilesFolder), count, [](const StoredFileId&) { return Result<void>(); });
}

Result<void> restore_files(const fs::path& backup, std::uint64_t count, const fs::path& store) {
  const FileFolder files(backup / kFilesFolder);
  FileFolder copy(store / kFilesFolder);
  std::vector<StoredFileId> batch;
  HF_CHECK(visit_manifest(files, count, [&](const StoredFileId& id) -> Result<void> {
    HF_CHECK(copy_upload(files.path_of(id), copy, id, false));
    batch.push_back(id);
    if (batch.size() == kFilesPerListing) HF_CHECK(sync_uploads(copy, std::exchange(batch, {})));
    return {};
  }));
  return sync_uploads(copy, batch);
}

}  // namespace holdfast::storage
