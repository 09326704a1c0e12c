// Each call resolves one name in an open folder and follows no link, so the app cannot redirect it by a race.
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <map>
#include <system_error>
#include <vector>

#include "base/descriptor.h"
#include "base/media_type.h"
#include "mirror/stores/backends.h"

namespace holdfast::mirror::stores {
namespace {

constexpr int kFolderDepthMax = 128;
constexpr const char* kIsLink = "it leads through a symbolic link; map the real path, or make the target a store";

using FileStatus = struct stat;

/// With its final '/', or empty in the root.
std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/') + 1); }
std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }
bool is_absent(int error) { return error == ENOENT || error == ENAMETOOLONG; }

/// It uses the time of the last change, because a program can set the modification time back.
std::string tag_of(const FileStatus& status) {
  return fmt::format("{}-{}-{}.{}", status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

class FolderStore final : public FileStore {
 public:
  explicit FolderStore(StoreAddress address) : address_(std::move(address)) {}

  Result<StoreInfo> inspect() override {
    HF_TRY(const Descriptor root, open_path(""));
    struct statx status {};
    struct statfs volume {};
    if (::statx(root.get(), "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &status) != 0 ||
        ::fstatfs(root.get(), &volume) != 0)
      return system_failure();
    // Device numbers can change at a reboot, and a new folder often gets the inode of a removed one.
    const statx_timestamp born = (status.stx_mask & STATX_BTIME) != 0 ? status.stx_btime : statx_timestamp{};
    HF_TRY(const bool is_empty, each_entry(root, [](const std::string& name, bool) { return name == "lost+found"; }));
    return StoreInfo{fmt::format("{:x}-{}-{}.{}", volume.f_type, status.stx_ino, born.tv_sec, born.tv_nsec), is_empty};
  }

  Result<void> list(const FileLocation& location, const Take& take) override {
    HF_TRY(const Entry entry, find(location));
    if (!entry.status) return {};
    if (location.is_prefix) {
      HF_CHECK(walk(entry.parent, bare_path(location), take, 0));
    } else {
      take({location.path, ""});
    }
    return {};
  }

  Result<void> list_by_start(const std::set<std::string>& starts, const Take& take) override {
    std::map<std::string, std::set<std::size_t>> sizes_by_folder;
    for (const std::string& start : starts) sizes_by_folder[parent_of(start)].insert(start.size());
    for (const auto& entry : sizes_by_folder) {
      HF_TRY(const Descriptor folder, open_path(entry.first));
      HF_CHECK(each_entry(folder, [&](const std::string& name, bool is_folder) {
        const std::string path = entry.first + name;
        const auto fits = [&](std::size_t size) { return starts.contains(path.substr(0, size)); };
        return is_folder || std::ranges::none_of(entry.second, fits) || take({path, ""});
      }));
    }
    return {};
  }

  Result<void> remove(std::span<const StoredObject> objects) override {
    std::map<std::string, std::vector<std::string>> names_by_folder;
    for (const StoredObject& object : objects) {
      HF_CHECK(check_location({object.path}));
      names_by_folder[parent_of(object.path)].push_back(name_of(object.path));
    }
    for (const auto& [path, names] : names_by_folder) {
      HF_TRY(const Descriptor folder, open_path(path));
      if (!folder) continue;
      for (const std::string& name : names) {
        if (::unlinkat(folder.get(), name.c_str(), 0) != 0 && !is_absent(errno)) return system_failure();
      }
      HF_CHECK(sync(folder));
    }
    return {};
  }

  Result<void> remove_empty_folders(const FileLocation& prefix) override {
    HF_TRY(const Entry entry, find(prefix));
    if (!entry.status || !prefix.is_prefix) return {};
    HF_CHECK(prune(entry.parent, name_of(bare_path(prefix)), 0));
    return sync(entry.parent);
  }

  Result<std::optional<FileInfo>> stat(const std::string& path) override {
    HF_TRY(const Entry entry, find({path}));
    if (!entry.status) return std::nullopt;
    if (!S_ISREG(entry.status->st_mode)) return refused_location("it is not a regular file; correct the row");
    return FileInfo{static_cast<std::uint64_t>(entry.status->st_size), tag_of(*entry.status), media_type_of_file(path)};
  }

  Result<Bytes> read(const std::string& path, const FileInfo& info, std::uint64_t offset, std::size_t size) override {
    HF_TRY(const Entry entry, find({path}));
    if (!entry.status || tag_of(*entry.status) != info.tag) return store_failure(address_, kFileChanged);
    // Without O_NONBLOCK, a pipe that has just replaced the file would block the call.
    const Descriptor file(
        ::openat(entry.parent.get(), name_of(path).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!file) return system_failure();
    Bytes out(size, '\0');
    for (std::size_t done = 0; done < size;) {
      const ssize_t count = ::pread(file.get(), out.data() + done, size - done, static_cast<off_t>(offset + done));
      if (count < 0) return system_failure();
      if (count == 0) return store_failure(address_, kFileChanged);
      done += static_cast<std::size_t>(count);
    }
    FileStatus after{};
    if (::fstat(file.get(), &after) != 0) return system_failure();
    if (tag_of(after) != info.tag) return store_failure(address_, kFileChanged);
    return out;
  }

 private:
  struct Entry {
    Descriptor parent;
    std::optional<FileStatus> status;  ///< has no value if nothing is there
  };
  using Visit = std::function<Result<bool>(const std::string& name, bool is_folder)>;

  std::unexpected<Error> system_failure() const {
    const std::string why = std::generic_category().message(errno);
    return store_failure(
        address_,
        fmt::format("{}; check that {} is mounted, and that this user may read and change it", why, address_.folder));
  }

  /// Without this, a power cut could bring back a file whose erasure has been acknowledged.
  Result<void> sync(const Descriptor& folder) const {
    if (::fsync(folder.get()) != 0 && errno != EINVAL) return system_failure();
    return {};
  }

  Result<std::optional<FileStatus>> status_of(const Descriptor& parent, const std::string& name) const {
    FileStatus status{};
    if (::fstatat(parent.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0) return status;
    if (is_absent(errno)) return std::nullopt;
    return system_failure();
  }

  /// The descriptor is empty if there is no such folder.
  Result<Descriptor> open_child(const Descriptor& parent, const std::string& name, int depth = 0) const {
    if (depth > kFolderDepthMax) return refused_location("its folders are nested too deeply; remove them by hand");
    Descriptor child(::openat(parent.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (child || is_absent(errno)) return child;
    if (errno != ENOTDIR && errno != ELOOP) return system_failure();
    HF_TRY(const auto status, status_of(parent, name));
    if (status && S_ISLNK(status->st_mode)) return refused_location(kIsLink);
    if (status && S_ISDIR(status->st_mode)) return store_failure(address_, kFileChanged);
    return child;
  }

  /// `path` is a result of parent_of. The root is opened each time, because a volume can be mounted at any moment.
  Result<Descriptor> open_path(const std::string& path) const {
    Descriptor folder(::open(address_.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder) return system_failure();
    for (std::size_t begin = 0; folder && begin < path.size();) {
      const std::size_t end = path.find('/', begin);
      HF_TRY(folder, open_child(folder, path.substr(begin, end - begin)));
      begin = end + 1;
    }
    return folder;
  }

  /// A link is refused here too, because removing it would leave the content behind.
  Result<Entry> find(const FileLocation& location) const {
    HF_CHECK(check_location(location));
    const std::string path = bare_path(location);
    HF_TRY(Descriptor parent, open_path(parent_of(path)));
    if (!parent) return Entry{Descriptor(), {}};
    HF_TRY(const auto status, status_of(parent, name_of(path)));
    if (status && S_ISLNK(status->st_mode)) return refused_location(kIsLink);
    if (status && S_ISDIR(status->st_mode) != location.is_prefix)
      return refused_location(location.is_prefix ? "it names a file; map it with 'path' instead of 'prefix'"
                                                 : kPathIsFolder);
    return Entry{std::move(parent), status};
  }

  /// Returns false as soon as `visit` does.
  Result<bool> each_entry(const Descriptor& folder, const Visit& visit) const {
    if (!folder) return true;
    Descriptor copy(::fcntl(folder.get(), F_DUPFD_CLOEXEC, 0));
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(copy ? ::fdopendir(copy.get()) : nullptr, ::closedir);
    if (!stream) return system_failure();
    copy.release();
    while (true) {
      errno = 0;
      const dirent* const entry = ::readdir(stream.get());
      if (entry == nullptr && errno != 0) return system_failure();
      if (entry == nullptr) return true;
      const std::string name = entry->d_name;
      if (name == "." || name == "..") continue;
      bool is_folder = entry->d_type == DT_DIR;
      if (entry->d_type == DT_UNKNOWN) {
        HF_TRY(const auto status, status_of(folder, name));
        is_folder = status && S_ISDIR(status->st_mode);
      }
      HF_TRY(const bool continues, visit(name, is_folder));
      if (!continues) return false;
    }
  }

  Result<bool> walk(const Descriptor& parent, const std::string& path, const Take& take, int depth) const {
    HF_TRY(const Descriptor folder, open_child(parent, name_of(path), depth));
    return each_entry(folder, [&](const std::string& name, bool is_folder) -> Result<bool> {
      if (is_folder) return walk(folder, path + '/' + name, take, depth + 1);
      return take({path + '/' + name, ""});
    });
  }

  Result<void> prune(const Descriptor& parent, const std::string& name, int depth) const {
    HF_TRY(const Descriptor folder, open_child(parent, name, depth));
    HF_CHECK(each_entry(folder, [&](const std::string& child, bool is_folder) -> Result<bool> {
      if (is_folder) HF_CHECK(prune(folder, child, depth + 1));
      return true;
    }));
    if (::unlinkat(parent.get(), name.c_str(), AT_REMOVEDIR) == 0) return {};
    if (errno == ENOTEMPTY || errno == EEXIST || errno == ENOENT) return {};
    return system_failure();
  }

  StoreAddress address_;
};

}  // namespace

std::unique_ptr<FileStore> open_folder(const StoreAddress& address) { return std::make_unique<FolderStore>(address); }

}  // namespace holdfast::mirror::stores
