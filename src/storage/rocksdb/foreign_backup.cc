#include "storage/rocksdb/foreign_backup.h"

#include <filesystem>

#include "storage/local/file_folder.h"
#include "storage/rocksdb/copy_places.h"
#include "storage/rocksdb/store.h"

namespace holdfast::storage {

/// The source is copied into a store of this engine, and that is backed up, which links its tables. A link puts that
/// store's keys among those of the backup, so no key touches the disk of the records.
Result<void> write_foreign_backup(const Store& source, const CopyOptions& options, const std::string& directory,
                                  const std::string& keys_directory) {
  namespace fs = std::filesystem;
  HF_TRY(const fs::path records, resolved(directory));
  HF_TRY(const fs::path keys, resolved(keys_directory));
  const fs::path work = records / "unfinished", keys_work = keys / "unfinished";
  Undo scaffolding;
  std::error_code failed;
  for (const fs::path& folder : {work, keys_work}) {
    scaffolding.add(folder);
    fs::create_directories(folder / "store", failed);
    if (failed) return disk_failure(folder, failed);
  }
  fs::create_directory_symlink(keys_work / "store", work / "store/keys", failed);
  if (failed) return disk_failure(work, failed);
  HF_TRY(const auto copy, open_rocksdb(work / "store"));
  HF_TRY(const CopySize size, begin_copy(source, *copy, options));
  HF_CHECK(copy_store(source, *copy, size, options));
  HF_CHECK(copy->backup(work / "backup", keys_work / "backup"));
  for (const fs::path& part : {keys / "keys", records / kFilesFolder, records / "records", records / "log"}) {
    fs::rename(part.parent_path() / "unfinished/backup" / part.filename(), part, failed);
    if (failed == std::errc::no_such_file_or_directory && part.filename() == kFilesFolder) continue;
    if (failed) return disk_failure(part, failed);
    HF_CHECK(sync_copy(part.parent_path()));
  }
  return {};
}

}  // namespace holdfast::storage
