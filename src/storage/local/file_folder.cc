#include "storage/local/file_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/descriptor.h"
#include "base/file_batch.h"
#include "storage/local/disk.h"

namespace holdfast::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kShardDigits = 3;

std::unexpected<Error> file_failure(int reason, const fs::path& path) {
  if (reason == ENOSPC || reason == EDQUOT) return no_room_for_file();
  return std::unexpected<Error>(disk_error(reason, path));
}

/// The names in a folder, sorted. A folder that does not exist has none.
Result<std::vector<std::string>> sorted_names(const fs::path& folder) {
  std::vector<std::string> out;
  std::error_code failed;
  for (fs::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed))
    out.push_back(it->path().filename());
  if (failed && failed != std::errc::no_such_file_or_directory) return file_failure(failed.value(), folder);
  std::ranges::sort(out);
  return out;
}

}  // namespace

fs::path FileFolder::path_of(const StoredFileId& id) const {
  const std::string name = to_hex(id.view());
  return folder_ / name.substr(0, kShardDigits) / name;
}

Result<void> FileFolder::prepare_name(const StoredFileId& id) {
  const std::scoped_lock lock(making_folders_, naming_);
  for (const fs::path& folder : {folder_, path_of(id).parent_path()}) {
    if (::mkdir(folder.c_str(), 0700) == 0) {
      unsynced_folders_.insert(folder.parent_path());
    } else if (errno != EEXIST) {
      return file_failure(errno, folder);
    }
  }
  new_names_.insert(id);
  return {};
}

Result<void> FileFolder::sync_folders() {
  const std::lock_guard lock(making_folders_);  // Another thread must not rely on a folder before it is synced.
  for (const fs::path& folder : unsynced_folders_) HF_CHECK(storage::sync(folder));
  unsynced_folders_.clear();
  return {};
}

Result<void> FileFolder::require_room(std::uint64_t bytes) const {
  std::error_code unknown;
  const fs::space_info space = fs::space(folder_, unknown);
  return unknown ? Result<void>() : check_room_for_file(bytes, space.available, space.capacity);
}

Result<void> FileFolder::create(const StoredFileId& id, std::uint64_t expected_bytes) {
  HF_CHECK(prepare_name(id));
  HF_CHECK(require_room(expected_bytes));
  const fs::path path = path_of(id);
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return file_failure(errno, path);
  return {};
}

Result<void> FileFolder::write(const StoredFileId& id, std::uint64_t offset, ByteView bytes) {
  HF_CHECK(require_room(bytes.size()));
  const fs::path path = path_of(id);
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file) return file_failure(errno, path);
  for (ByteView rest = bytes; !rest.empty();) {
    const auto at = static_cast<off_t>(offset + bytes.size() - rest.size());
    const ssize_t written = ::pwrite(file.get(), rest.data(), rest.size(), at);
    if (written < 0 && errno != EINTR) return file_failure(errno, path);
    if (written > 0) rest.remove_prefix(static_cast<std::size_t>(written));
  }
  // Writeback starts now, so that sync() does not make the log's own syncs wait behind a large backlog.
  ::sync_file_range(file.get(), static_cast<off_t>(offset), static_cast<off_t>(bytes.size()), SYNC_FILE_RANGE_WRITE);
  return {};
}

Result<void> FileFolder::sync(const StoredFileId& id) {
  HF_CHECK(storage::sync(path_of(id)));
  if (const std::lock_guard lock(naming_); !new_names_.contains(id)) return {};
  HF_CHECK(storage::sync(path_of(id).parent_path()));
  HF_CHECK(sync_folders());
  const std::lock_guard lock(naming_);
  new_names_.erase(id);
  return {};
}

Result<void> FileFolder::sync_all(std::span<const StoredFileId> ids) {
  // syncfs also waits for other programs' writes, which one file does not justify.
  if (ids.size() <= 1) return FileStore::sync_all(ids);
  const Descriptor disk(::open(folder_.c_str(), O_RDONLY | O_CLOEXEC));
  if (!disk) return file_failure(errno, folder_);
  if (!sync_file_system(disk.get())) return FileStore::sync_all(ids);
  for (const StoredFileId& id : ids) {
    const fs::path path = path_of(id);
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file || has_write_error(file.get())) return file_failure(errno, path);
    const std::lock_guard lock(naming_);
    new_names_.erase(id);
  }
  return {};
}

Result<void> FileFolder::read(const StoredFileId& id, std::uint64_t offset, std::size_t size, Bytes& out) const {
  const fs::path path = path_of(id);
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file && errno != ENOENT) return file_failure(errno, path);
  out.resize(size);
  std::size_t filled = 0;
  while (file && filled < size) {
    const ssize_t got = ::pread(file.get(), out.data() + filled, size - filled, static_cast<off_t>(offset + filled));
    if (got < 0 && errno != EINTR) return file_failure(errno, path);
    if (got == 0) break;
    if (got > 0) filled += static_cast<std::size_t>(got);
  }
  out.resize(filled);
  return {};
}

Result<void> FileFolder::remove(const StoredFileId& id) {
  {
    const std::lock_guard lock(naming_);
    new_names_.erase(id);
  }
  const std::lock_guard lock(removing_);
  const fs::path path = path_of(id);
  if (::unlink(path.c_str()) == 0) return storage::sync(path.parent_path());
  return errno == ENOENT ? Result<void>() : file_failure(errno, path);
}

Result<std::vector<ListedFile>> FileFolder::list(std::optional<StoredFileId> after, std::size_t count) const {
  const std::string last = after ? to_hex(after->view()) : "";
  std::vector<ListedFile> out;
  HF_TRY(const auto shards, sorted_names(folder_));
  for (const std::string& shard : shards) {
    if (shard.size() != kShardDigits || shard < last.substr(0, kShardDigits)) continue;
    HF_TRY(const auto names, sorted_names(folder_ / shard));
    for (const std::string& name : names) {
      const auto id = StoredFileId::from(from_hex(name).value_or(Bytes()));
      if (!id || name <= last) continue;
      if (out.size() == count) return out;
      std::error_code failed;
      const std::uintmax_t size = fs::file_size(path_of(*id), failed);
      if (failed && failed != std::errc::no_such_file_or_directory) return file_failure(failed.value(), path_of(*id));
      if (!failed) out.push_back({*id, size});
    }
  }
  return out;
}

}  // namespace holdfast::storage
