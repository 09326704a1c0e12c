#include "trustee/backup/folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/json.hpp>
#include <cerrno>
#include <functional>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "storage/file_store.h"

namespace holdfast::backups {
namespace {

namespace fs = std::filesystem;

constexpr const char* kLabelFile = "TIMER";
constexpr const char* kTrash = ".pruned";

std::unexpected<Error> folder_failure(const fs::path& path, const std::error_code& why) {
  return fail(Code::unavailable, "backup.folder", path,
              "the server cannot use this folder: " + why.message() +
                  ". Its disk must be mounted, and the server's user needs write access (in holdfast.service: "
                  "ReadWritePaths=)");
}

Result<void> remove_tree(const fs::path& path) {
  std::error_code failed;
  fs::remove_all(path, failed);
  if (failed) return folder_failure(path, failed);
  return {};
}

Result<void> rename_durably(const fs::path& from, const fs::path& to) {
  std::error_code failed;
  fs::rename(from, to, failed);
  if (failed) return folder_failure(from, failed);
  return sync_folder_of(to);
}

/// Skips what it cannot read, because files of a running store come and go.
void visit_files(const fs::path& folder, const std::function<void(const fs::path&, const struct stat&)>& visit) {
  std::error_code failed;
  for (fs::recursive_directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
    struct stat about {};
    if (::lstat(it->path().c_str(), &about) == 0 && S_ISREG(about.st_mode)) visit(it->path(), about);
  }
}

struct statx describe(const fs::path& path) {
  struct statx out {};
  ::statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &out);
  return out;
}

}  // namespace

Result<void> Folder::open(bool was_used) const {
  if (std::error_code failed; was_used && !fs::exists(path_, failed) && !failed) {
    return fail(Code::unavailable, "backup.folder", path_,
                "the folder with the earlier backups is missing. Mount its disk, in a cluster on every server. If the "
                "disk is new, run this as the server's user: mkdir " +
                    shell_word(path_.string()));
  }
  if (::mkdir(path_.c_str(), 0700) == 0) return sync_folder_of(path_);
  const std::error_code why(errno, std::system_category());
  if (why != std::errc::file_exists) return folder_failure(path_.parent_path(), why);
  return {};
}

Result<Descriptor> Folder::lock() const {
  Descriptor out(::open((path_ / ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (out && lock_exclusively(out.get(), IfLocked::fail)) return out;
  if (errno != EWOULDBLOCK) return folder_failure(path_, {errno, std::system_category()});
  return fail(Code::conflict, "backup.running", path_,
              "another backup is running; 'holdfast status' will show its result");
}

Result<std::vector<Part>> Folder::list() const {
  std::vector<Part> out;
  std::error_code failed, unknown;
  for (fs::directory_iterator it(path_, failed), end; !failed && it != end; it.increment(failed)) {
    if (!fs::is_directory(it->symlink_status(unknown))) continue;
    boost::system::error_code ignored;
    const auto label = boost::json::parse(read_file(it->path() / kLabelFile, 4096).value_or(""), ignored);
    const auto at = from_rfc3339(json_string(label, "at"));
    if (!at || json_string(label, "name") != (path_.filename() / it->path().filename()).string()) continue;
    out.push_back({it->path(), json_count(label, "number"), *at, json_string(label, "epoch"),
                   json_member(label, "passed") == true});
  }
  if (failed && failed != std::errc::no_such_file_or_directory) return folder_failure(path_, failed);
  return out;
}

Result<void> Folder::require_room(std::span<const fs::path> sources) const {
  std::uint64_t bytes = 0;
  for (const fs::path& source : sources) {
    // Within one mount, a backup consists mostly of hard links.
    if (share_a_disk(path_, source) && describe(source).stx_mnt_id == describe(path_).stx_mnt_id) continue;
    visit_files(source,
                [&](const fs::path&, const struct stat& about) { bytes += static_cast<std::uint64_t>(about.st_size); });
  }
  std::error_code unknown;
  const fs::space_info space = fs::space(path_, unknown);
  if (unknown || space.capacity == 0 || storage::check_room_for_file(bytes, space.available, space.capacity)) return {};
  return fail(
      Code::unavailable, "backup.room", path_,
      fmt::format("the backup needs {} and a reserve, but only {} are free. Free some space, or lower 'keep' under "
                  "'backups' in holdfast.yaml",
                  size_text(bytes), size_text(space.available)));
}

bool share_a_disk(const fs::path& one, const fs::path& other) {
  const struct statx here = describe(one), there = describe(other);
  return here.stx_dev_major == there.stx_dev_major && here.stx_dev_minor == there.stx_dev_minor;
}

Result<void> Folder::publish(const Part& part) const {
  std::string name =
      fmt::format("{:06}-{}Z{}", part.number, to_rfc3339(part.at).substr(0, 19), part.has_passed ? "" : "-failed");
  std::erase(name, ':');  // rsync and scp take a colon for the end of a host's name.
  const boost::json::object label{{"name", (path_.filename() / name).string()},
                                  {"number", part.number},
                                  {"at", to_rfc3339(part.at)},
                                  {"epoch", part.epoch},
                                  {"passed", part.has_passed}};
  HF_CHECK(write_file(draft() / kLabelFile, boost::json::serialize(label) + "\n"));
  return rename_durably(draft(), path_ / name);
}

Result<void> Folder::discard_draft() const { return remove_tree(draft()); }

Result<void> Folder::empty_trash() const { return remove_tree(path_ / kTrash); }

Result<void> prune(const Part& part) {
  const fs::path trash = part.path.parent_path() / kTrash;
  HF_CHECK(rename_durably(part.path, trash));
  return remove_tree(trash);
}

void drop_cached(const fs::path& folder) {
  visit_files(folder, [](const fs::path& path, const struct stat& about) {
    if (about.st_nlink > 1) return;  // The running store reads the same pages.
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file) ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  });
}

}  // namespace holdfast::backups
