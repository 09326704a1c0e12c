#include "base/file.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <linux/xattr.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "base/descriptor.h"
#include "base/file_batch.h"
#include "base/file_writer.h"

namespace holdfast {
namespace {

std::unexpected<Error> io_error(const std::string& path, const char* doing) {
  const int code = errno;
  std::string what = std::string("cannot ") + doing + ": " + std::strerror(code);
  if (code == ENOENT) return fail(Code::not_found, "file.missing", path, what);
  if (code == EACCES || code == EPERM) what += "; grant this user access, or run this as a user who has it";
  // Waiting makes no file of a folder or a socket.
  const bool wrong = code == EISDIR || code == ENOTDIR || code == ENAMETOOLONG || code == ELOOP || code == ENXIO;
  return fail(wrong ? Code::invalid : Code::unavailable, "file.io", path, what);
}

Result<void> refuse_pipe(const struct stat& status, const std::string& path) {
  if (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) return {};
  return fail(Code::invalid, "file.pipe", path, "this is a pipe or a device; a regular file is required");
}

Result<std::string> read_all(const Descriptor& file, const std::string& path, std::size_t bytes_max) {
  std::string out;
  // A start reads logs of megabytes, and growing step by step copied each of them twice over.
  if (struct stat status{}; ::fstat(file.get(), &status) == 0 && S_ISREG(status.st_mode)) {
    if (const auto size = static_cast<std::size_t>(status.st_size); size <= bytes_max) out.reserve(size);
  }
  char buffer[65536];
  for (;;) {
    const ssize_t got = ::read(file.get(), buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return io_error(path, "read");
    if (got == 0) return out;
    if (out.size() + static_cast<std::size_t>(got) > bytes_max) {
      return fail(Code::invalid, "file.large", path, "larger than the " + std::to_string(bytes_max) + " bytes allowed");
    }
    out.append(buffer, static_cast<std::size_t>(got));
  }
}

/// In a folder such as /tmp, anyone can create a file in advance in order to own what is written to its name.
bool may_be_planted(const std::string& path, const struct stat& file) {
  struct stat folder {};
  if (::stat((std::filesystem::path(path).parent_path() / ".").c_str(), &folder) != 0) return true;
  return (folder.st_mode & S_IWOTH) != 0 && file.st_uid != ::geteuid() && file.st_uid != folder.st_uid;
}

/// Gives the new, empty and still private `file` the owner, group, mode and ACL of the file at `path`. Where the system
/// refuses a step, the file ends up less readable than the old one. `mode` is what a new file would get.
void inherit_access(int file, const std::string& path, const struct stat& old, unsigned mode) {
  constexpr const char* kAcl = XATTR_NAME_POSIX_ACL_ACCESS;
  struct stat own {};
  if (::fstat(file, &own) != 0) return;
  const bool has_group = own.st_gid == old.st_gid || ::fchown(file, static_cast<uid_t>(-1), old.st_gid) == 0;
  // A secret does not become public because a public file had its name.
  const bool would_expose = (mode & 0077) == 0 && (old.st_mode & S_IRWXO) != 0;
  mode_t kept = would_expose ? mode : old.st_mode & 0777;
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t acl_size = ::getxattr(path.c_str(), kAcl, acl.data(), acl.size());
  if (acl_size > 0) {
    // With an ACL, the group bits are its mask, and would give the owning group more than it had.
    const bool has_acl =
        has_group && !would_expose && ::fsetxattr(file, kAcl, acl.data(), static_cast<std::size_t>(acl_size), 0) == 0;
    if (!has_acl) kept &= S_IRWXU;
  } else {
    ::fremovexattr(file, kAcl);  // the folder's default ACL may name more readers
    const mode_t everyone = kept & (kept >> 3) & S_IRWXO;
    if (!has_group) kept = (kept & S_IRWXU) | (everyone << 3) | everyone;
  }
  ::fchmod(file, kept);
  // Only root can give a file away. Any other user becomes the owner of what they replace.
  [[maybe_unused]] const bool has_owner =
      own.st_uid == old.st_uid || ::fchown(file, old.st_uid, static_cast<gid_t>(-1)) == 0;
}

}  // namespace

Result<void> sync_folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const Descriptor directory(
      ::open(slash == std::string::npos ? "." : path.substr(0, slash + 1).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0) return io_error(path, "sync the folder");
  return {};
}

Result<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  // A pipe that nobody writes to is not waited for.
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status {};
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0) return io_error(path, "open");
  HF_CHECK(refuse_pipe(status, path));
  return read_all(file, path, bytes_max);
}

Result<std::string> read_input(const std::string& path, std::size_t bytes_max) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return io_error(path, "open");
  return read_all(file, path, bytes_max);
}

std::string behind_links(const std::string& path) {
  constexpr int kLinksMax = 40;  // the kernel's
  std::error_code ignored;
  std::filesystem::path out = path;
  for (int links = 0; links < kLinksMax && std::filesystem::is_symlink(out, ignored); ++links) {
    out = out.parent_path() / std::filesystem::read_symlink(out, ignored);
  }
  return out.string();
}

FileWriter::~FileWriter() {
  if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

Result<void> FileWriter::open(unsigned mode) {
  struct stat there {};  // of what a link leads to: /dev/stdout's has no path of its own
  const bool is_there = ::stat(path_.c_str(), &there) == 0;
  if (!is_there && errno == ELOOP) return io_error(path_, "write");
  if (is_there && !S_ISREG(there.st_mode)) {
    file_ = Descriptor(::open(path_.c_str(), O_WRONLY | O_CLOEXEC));
  } else {
    path_ = behind_links(path_);
    std::string temporary = path_ + ".new." + std::to_string(::getpid());
    // A file that is there already would keep its owner and mode, and a link would be followed.
    ::unlink(temporary.c_str());
    const bool inherits = is_there && !may_be_planted(path_, there);
    file_ = Descriptor(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, inherits ? 0600 : mode));
    if (file_ && inherits) inherit_access(file_.get(), path_, there, mode);
    if (file_) temporary_ = std::move(temporary);
  }
  return file_ ? Result<void>() : io_error(path_, "write");
}

Result<void> FileWriter::open_standard_output() {
  file_ = Descriptor(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
  return file_ ? Result<void>() : io_error(path_, "write");
}

Result<void> FileWriter::write(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return io_error(path_, "write");
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

Result<void> FileWriter::commit() {
  if (temporary_.empty()) return {};
  if (::fsync(file_.get()) != 0) return io_error(path_, "sync");
  if (std::rename(temporary_.c_str(), path_.c_str()) != 0) return io_error(path_, "rename into place");
  temporary_.clear();
  return sync_folder_of(path_);
}

Result<void> write_file(const std::string& path, std::string_view content, unsigned mode) {
  FileWriter file(path);
  HF_CHECK(file.open(mode));
  HF_CHECK(file.write(content));
  return file.commit();
}

namespace {

/// True unless the file system stores its files itself. Others may not pass on a syncfs, or a write's late error.
bool may_relay(int descriptor) {
  constexpr std::array<unsigned, 5> kRelaying{FUSE_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC, V9FS_MAGIC,
                                              OVERLAYFS_SUPER_MAGIC};
  struct statfs about {};
  return ::fstatfs(descriptor, &about) != 0 || std::ranges::contains(kRelaying, static_cast<unsigned>(about.f_type));
}

}  // namespace

bool sync_file_system(int descriptor) {
  errno = 0;
  return !may_relay(descriptor) && ::syncfs(descriptor) == 0;
}

// Another caller of syncfs may have consumed the error, but the file still reports it.
bool has_write_error(int descriptor) { return ::sync_file_range(descriptor, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) != 0; }

Result<void> FileBatch::write(const std::filesystem::path& path, std::string_view content, unsigned mode) {
  const std::filesystem::path whole = folder_ / path;
  std::error_code failed;
  std::filesystem::create_directories(whole.parent_path(), failed);
  if (failed)
    return fail(Code::unavailable, "file.io", whole.parent_path(), "cannot create this folder: " + failed.message());
  FileWriter file(whole);
  HF_CHECK(file.open(mode));
  HF_CHECK(file.write(content));
  // A link leads out of the folders that sync() knows.
  if (file.temporary_path().empty() || std::filesystem::is_symlink(whole, failed)) return file.commit();
  // A checkpoint may name the file that is replaced.
  const Descriptor parent(::open(whole.parent_path().c_str(), O_PATH | O_CLOEXEC));
  if (may_relay(parent.get()) || std::filesystem::exists(whole, failed)) {
    HF_CHECK(file.commit());
  } else if (std::rename(file.temporary_path().c_str(), whole.c_str()) != 0) {
    return io_error(whole, "rename into place");
  }
  return add(path);
}

Result<void> FileBatch::add(const std::filesystem::path& path) {
  constexpr std::size_t kUnsyncedMax = 4096;
  unsynced_.push_back(path);
  return unsynced_.size() < kUnsyncedMax ? Result<void>() : sync();
}

Result<void> FileBatch::sync() {
  // syncfs also waits for other programs' writes, which a few files do not justify.
  constexpr std::size_t kSingleSyncsMax = 16;
  const std::vector<std::filesystem::path> paths = std::exchange(unsynced_, {});
  std::map<dev_t, bool> is_synced;  // A subfolder may be on another disk.
  std::set<std::filesystem::path> names;  // one in each folder that needs a sync
  Result<void> outcome;
  for (const std::filesystem::path& path : paths) {
    const std::filesystem::path whole = folder_ / path;
    const Descriptor file(::open(whole.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat status {};
    if (!file || ::fstat(file.get(), &status) != 0) return io_error(whole, "sync");
    const auto [disk, is_new] = is_synced.try_emplace(status.st_dev, false);
    if (is_new && paths.size() > kSingleSyncsMax) {
      disk->second = sync_file_system(file.get());
      // The error may be another program's. But a closed file can lose its own, and then this is the only report.
      if (!disk->second && errno != 0) outcome = io_error(whole, "sync");
    }
    if (disk->second ? has_write_error(file.get()) : ::fsync(file.get()) != 0) {
      outcome = io_error(whole, "sync");
      ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);  // The next run must check what the disk has.
    }
    for (auto name = path; !disk->second && name.has_filename(); name = name.parent_path())
      names.insert(folder_ / name.parent_path() / ".");
  }
  HF_CHECK(outcome);
  for (const std::filesystem::path& name : names) HF_CHECK(sync_folder_of(name));
  return {};
}

Result<void> require_no_pipe(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? refuse_pipe(status, path) : Result<void>();
}

Result<void> require_private(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return io_error(path, "open");
  if ((status.st_mode & 0077) != 0) {
    return fail(Code::invalid, "key.file.wide", path, "other users can read or write this key; run: chmod 600 " + path);
  }
  return {};
}

}  // namespace holdfast
