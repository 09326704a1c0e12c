#include "server/doctor/disks.h"

#include <fmt/format.h>
#include <linux/magic.h>
#include <mntent.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>

namespace holdfast::doctor {
namespace {

namespace fs = std::filesystem;

std::string first_line(const fs::path& file) {
  std::string out;
  std::getline(std::ifstream(file), out);
  return out;
}

void add_device(fs::path device, bool is_encrypted, DiskFacts& out) {
  std::error_code absent;
  device = fs::canonical(device, absent);
  if (absent) return;
  const std::string name = device.filename(), uuid = first_line(device / "dm/uuid");
  if (fs::exists(device / "partition", absent)) return add_device(device.parent_path(), is_encrypted, out);
  // cryptsetup also names the devices of dm-verity and dm-integrity, which encrypt nothing.
  is_encrypted = is_encrypted || (uuid.starts_with("CRYPT-") && !uuid.starts_with("CRYPT-VERITY") &&
                                  !uuid.starts_with("CRYPT-INTEGRITY"));
  bool is_bottom = true;
  for (const auto& below : fs::directory_iterator(device / "slaves", absent)) {
    is_bottom = false;
    add_device(below.path(), is_encrypted, out);
  }
  // A loop device's file may be on an encrypted disk.
  if (!is_bottom || (!is_encrypted && name.starts_with("loop"))) return;
  (is_encrypted ? out.encrypted : out.plain).push_back(name);
  // It has the words with which an RBD image was mapped, and only root can read it.
  std::string options = first_line(device / "device/config_info");
  std::ranges::replace(options, ' ', ',');
  if (name.starts_with("rbd") && !options.empty() && options.find(",exclusive,") == std::string::npos)
    out.shared.push_back(name);
}

/// Btrfs gives its files a device number that no disk has, so the source of the last mount above `path` counts.
dev_t btrfs_device_of(const std::string& path) {
  const std::unique_ptr<FILE, int (*)(FILE*)> table(setmntent("/proc/self/mounts", "re"), endmntent);
  std::string source, longest;
  std::array<char, 8192> buffer{};
  for (mntent each{}; table && getmntent_r(table.get(), &each, buffer.data(), buffer.size()) != nullptr;) {
    const std::string folder = fs::path(each.mnt_dir) / "";
    if (folder.size() < longest.size() || !(path + "/").starts_with(folder)) continue;
    longest = folder;
    source = each.mnt_fsname;
  }
  struct stat facts {};
  return stat(source.c_str(), &facts) == 0 ? facts.st_rdev : 0;
}

}  // namespace

DiskFacts describe_device(const fs::path& device) {
  DiskFacts out;
  add_device(device, false, out);
  return out;
}

DiskFacts describe_disk_of(fs::path path) {
  std::error_code unknown;
  while (!fs::exists(path, unknown) && !unknown && path.has_relative_path()) path = path.parent_path();
  path = fs::canonical(path, unknown);
  struct stat facts {};
  struct statfs system {};
  if (stat(path.c_str(), &facts) != 0 || statfs(path.c_str(), &system) != 0) return {};
  const dev_t device = system.f_type == BTRFS_SUPER_MAGIC ? btrfs_device_of(path) : facts.st_dev;
  return describe_device(fmt::format("/sys/dev/block/{}:{}", major(device), minor(device)));
}

std::vector<Check> check_disk(const std::string& contents, const DiskFacts& disk) {
  std::vector<Check> out;
  if (!disk.plain.empty()) {
    out.push_back(
        {"disk encryption", Grade::warning,
         fmt::format("{} are on {}, which this machine does not encrypt", contents, fmt::join(disk.plain, ", ")),
         "move them to a LUKS device, unless the provider or the drive encrypts it, which cannot be seen here"});
  } else if (!disk.encrypted.empty()) {
    out.push_back({"disk encryption", Grade::good, contents + " are on dm-crypt", ""});
  }
  if (!disk.shared.empty()) {
    out.push_back({"disk attachment", Grade::warning,
                   fmt::format("{} are on {}, which a second machine can write at the same time", contents,
                               fmt::join(disk.shared, ", ")),
                   "map the image with 'rbd device map --exclusive'"});
  }
  return out;
}

}  // namespace holdfast::doctor
