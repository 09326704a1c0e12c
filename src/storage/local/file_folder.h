// Uploaded files on this machine's disk: FOLDER/<first three hex digits of the id>/<id in hex>.
#pragma once

#include <filesystem>
#include <mutex>
#include <set>

#include "storage/file_store.h"

namespace holdfast::storage {

/// The folder of a store or of a backup that has the files.
inline constexpr const char* kFilesFolder = "files";

class FileFolder final : public FileStore {
 public:
  /// The folder is made with the first file. It may be a mount point or a link to another disk.
  explicit FileFolder(std::filesystem::path folder) : folder_(std::move(folder)) {}

  Result<void> create(const StoredFileId& id, std::uint64_t expected_bytes) override;
  Result<void> write(const StoredFileId& id, std::uint64_t offset, ByteView bytes) override;
  Result<void> sync(const StoredFileId& id) override;
  Result<void> sync_all(std::span<const StoredFileId> ids) override;
  Result<void> read(const StoredFileId& id, std::uint64_t offset, std::size_t size, Bytes& out) const override;
  Result<void> remove(const StoredFileId& id) override;
  Result<std::vector<ListedFile>> list(std::optional<StoredFileId> after, std::size_t count) const override;

  const std::filesystem::path& folder() const { return folder_; }
  std::filesystem::path path_of(const StoredFileId& id) const;
  /// Makes the folders for a new file. The file's next sync includes them and its name.
  Result<void> prepare_name(const StoredFileId& id);
  /// No file is removed while the lock is held.
  std::unique_lock<std::mutex> pause_removals() { return std::unique_lock(removing_); }

 private:
  Result<void> require_room(std::uint64_t bytes) const;
  Result<void> sync_folders();

  std::filesystem::path folder_;
  std::mutex removing_, making_folders_, naming_;
  /// Guarded by making_folders_. The folders that have unsynced subfolders, which a killed process may have left.
  std::set<std::filesystem::path> unsynced_folders_{folder_.parent_path(), folder_};
  std::set<StoredFileId> new_names_;  ///< guarded by naming_; the files whose names are not synced
};

}  // namespace holdfast::storage
