#include "storage/rocksdb/copy_places.h"

#include <algorithm>
#include <cerrno>

#include "base/file.h"
#include "base/retry.h"
#include "storage/local/disk.h"

namespace holdfast::storage {

namespace fs = std::filesystem;

std::unexpected<Error> disk_failure(const fs::path& path, std::error_code why, const std::string& more) {
  for (const std::errc forbidden :
       {std::errc::permission_denied, std::errc::operation_not_permitted, std::errc::read_only_file_system}) {
    if (why != forbidden) continue;
    return fail(Code::invalid, "storage.rights", path.string(),
                "this user may not read or write here (" + why.message() + more +
                    "); grant it access, or run this as a user who has access. The partial copy was removed");
  }
  Error out = disk_error(why.value(), path.string());
  out.retry_after_s = kRetryNever;
  out.what = is_disk_full(out) ? "the disk is full, and the partial copy was removed; free some space"
                               : "copying failed: " + why.message() + more;
  return std::unexpected<Error>(std::move(out));
}

std::unexpected<Error> place_failure(const std::string& path, std::error_code why) {
  for (const std::errc passing : {std::errc::no_space_on_device, std::errc::io_error, std::errc::not_enough_memory,
                                  std::errc::too_many_files_open, std::errc::too_many_files_open_in_system}) {
    if (why == passing) return disk_failure(path, why);
  }
  if (why.value() == EDQUOT) return disk_failure(path, why);
  return fail(
      Code::invalid, "storage.place", path,
      "a folder cannot be created or read here (" + why.message() +
          "); choose another location, or give the server's user write access (in the packaged unit: ReadWritePaths=)");
}

Result<void> sync_copy(const fs::path& path) {
  if (!sync(path.string())) return disk_failure(path, std::error_code(errno, std::system_category()));
  return {};
}

Result<bool> absent_or_empty(const fs::path& path) {
  std::error_code failed;
  const bool there = fs::exists(path, failed);
  const bool is_free = !there || (fs::is_directory(path, failed) && fs::is_empty(path, failed));
  if (failed) return place_failure(path.string(), failed);
  return is_free;
}

Result<fs::path> private_directory(const std::string& directory) {
  std::error_code failed;
  const fs::path path = fs::absolute(directory, failed);
  if (!failed) fs::create_directories(path, failed);
  if (!failed) fs::permissions(path, fs::perms::owner_all, failed);
  if (failed) return place_failure(directory, failed);
  return path;
}

Result<fs::path> resolved(const std::string& path) {
  std::error_code failed;
  if (path.find('\0') != path.npos) return place_failure(path, std::make_error_code(std::errc::invalid_argument));
  fs::path out = fs::weakly_canonical(fs::absolute(behind_links(path), failed), failed);
  if (failed) return place_failure(path, failed);
  if (!out.has_filename()) out = out.parent_path();
  return out;
}

bool within(const fs::path& inner, const fs::path& outer) {
  return std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

}  // namespace holdfast::storage
