#include "workload/snapshots/local_disk.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <filesystem>

#include "base/disk_space.h"

namespace holdfast::workload {
namespace {

/// No volume's name begins with a dot.
constexpr std::string_view kCopyPrefix = ".copy-";
/// The root of each subvolume has this inode (btrfs-subvolume(8), "Inode numbers").
constexpr std::uint64_t kSubvolumeInode = 256;

bool change_subvolume(unsigned long request, const std::filesystem::path& path, int source = 0) {
  const Descriptor parent(open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  btrfs_ioctl_vol_args arguments{};
  arguments.fd = source;
  path.filename().string().copy(arguments.name, BTRFS_PATH_NAME_MAX);
  return parent && ioctl(parent.get(), request, &arguments) == 0;
}

Result<void> remove_copy(const std::string& path) {
  if (is_on_btrfs(path)) change_subvolume(BTRFS_IOC_SNAP_DESTROY, path + "/volumes");
  HF_TRY(const std::string rm, find_program("rm", "coreutils"));
  return run_command({{rm, "-rf", path}});
}

}  // namespace

Result<std::unique_ptr<DisposableFolder>> DisposableFolder::create(const std::string& volumes_folder) {
  HF_TRY(const std::string setsid, find_program("setsid", "util-linux"));
  HF_CHECK(make_folder(volumes_folder));
  std::string path = volumes_folder + "/" + std::string(kCopyPrefix) + "XXXXXX";
  if (!mkdtemp(path.data())) return system_failure("create a folder in " + volumes_folder);
  auto out =
      std::make_unique<DisposableFolder>(path, Descriptor(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)));
  if (!lock_exclusively(out->lock_.get(), IfLocked::fail)) return system_failure("lock " + path);
  // The second `rm` gets what a dying container wrote during the first.
  HF_CHECK(run_command(
      {{setsid, "--fork", "sh", "-c", R"(exec 9<"$0"; flock 9 || exit; rm -rf "$0" || rm -rf "$0")", path}}));
  return out;
}

DisposableFolder::~DisposableFolder() { static_cast<void>(remove_copy(path_).has_value()); }

/// The snapshot is writable, so that `rm` can delete it.
Result<void> DisposableFolder::take_snapshot(const Descriptor& subvolume) const {
  if (change_subvolume(BTRFS_IOC_SNAP_CREATE, volumes(), subvolume.get())) return {};
  return system_failure("take a Btrfs snapshot at " + volumes());
}

bool is_on_btrfs(const std::string& folder) {
  struct statfs facts {};
  return statfs(folder.c_str(), &facts) == 0 && facts.f_type == BTRFS_SUPER_MAGIC;
}

std::string find_full_disk(const std::string& volumes_folder) {
  if (!DiskSpace::at(volumes_folder).has_room()) return volumes_folder;
  std::error_code failed;
  for (std::filesystem::directory_iterator each(volumes_folder, failed), end; !failed && each != end;
       each.increment(failed)) {
    if (!DiskSpace::at(each->path()).has_room()) return each->path();
  }
  return {};
}

bool is_in_subvolume(const std::string& subvolume, const std::string& folder) {
  struct stat outer {};
  struct statx inner {};
  return is_on_btrfs(subvolume) && stat(subvolume.c_str(), &outer) == 0 && outer.st_ino == kSubvolumeInode &&
         statx(AT_FDCWD, folder.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &inner) == 0 &&
         S_ISDIR(inner.stx_mode) && inner.stx_ino != kSubvolumeInode &&
         (inner.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0;
}

Result<void> prepare_volumes_folder(const std::string& folder) {
  if (is_on_btrfs(std::filesystem::path(folder).parent_path()) && access(folder.c_str(), F_OK) != 0 &&
      !change_subvolume(BTRFS_IOC_SUBVOL_CREATE, folder))
    return system_failure("create the subvolume " + folder);
  std::error_code absent;
  for (const auto& each : std::filesystem::directory_iterator(folder, absent)) {
    if (each.path().filename().string().starts_with(kCopyPrefix)) HF_CHECK(remove_copy(each.path()));
  }
  return {};
}

}  // namespace holdfast::workload
