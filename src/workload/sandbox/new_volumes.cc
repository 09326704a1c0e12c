#include "workload/sandbox/new_volumes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/file.h"
#include "workload/sandbox/mounts.h"
#include "workload/sandbox/rootfs.h"

namespace holdfast::workload {
namespace {

struct VolumeUse {
  std::string initial;  ///< the image's folder; empty if it has none
  ContainerUser user;
  bool has_files = false, writes = false, is_added = false;
};

uid_t owner_of_folder(const std::string& path) {
  struct stat facts {};
  return stat(path.c_str(), &facts) == 0 ? facts.st_uid : 0;
}

/// runc creates missing mount points in an image as root, so only files or another owner show the image's intent.
const VolumeUse& choose_volume_source(const std::vector<VolumeUse>& uses) {
  return *std::ranges::max_element(uses, {}, [](const VolumeUse& each) {
    return std::tuple(each.has_files, each.writes, owner_of_folder(each.initial) != 0);
  });
}

Result<void> create_volume(const std::string& volume, const std::vector<VolumeUse>& uses) {
  const VolumeUse& source = choose_volume_source(uses);
  const std::string staged = volume + ".new";
  std::error_code ignored;
  std::filesystem::remove_all(staged, ignored);
  HF_CHECK(make_folder(staged, 0755));
  if (!source.initial.empty()) {
    HF_TRY(const std::string copy, find_program("cp", "coreutils"));
    HF_CHECK(run_command({{copy, "--archive", "--no-target-directory", source.initial, staged}}));
  }
  // In a user namespace, root can write whoever the owner is, and may change to the user that the image names.
  const Result<Descriptor> mapping = create_id_mapping();
  const bool has_capabilities = mapping && check_id_mapping(staged, mapping->get());
  const auto must_own = [&](const VolumeUse& each) { return each.writes && (each.user.uid != 0 || !has_capabilities); };
  const VolumeUse* owner = must_own(source) ? &source : nullptr;
  for (const VolumeUse& each : uses) {
    if (!owner && must_own(each) && (&each == &uses.front() || owner_of_folder(staged) == 0)) owner = &each;
  }
  if (owner && chown(staged.c_str(), owner->user.uid, owner->user.gid) != 0)
    return system_failure("create the volume " + volume);
  // Otherwise a power cut could keep the name, and lose the files' contents.
  const Descriptor disk(open(staged.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!disk || (source.has_files ? syncfs(disk.get()) : fsync(disk.get())) != 0 ||
      rename(staged.c_str(), volume.c_str()) != 0)
    return system_failure("create the volume " + volume);
  return sync_folder_of(volume);
}

/// Running containers can change the volume, so the files are copied outside it and then renamed, which follows no link
/// of theirs. A volume on another disk stays empty. A copy that a crash has left is complete, so its move continues.
Result<void> fill_empty_volume(const std::string& volume, const std::vector<VolumeUse>& uses) {
  const VolumeUse& source = choose_volume_source(uses);
  std::error_code unknown;
  const std::string copy = volume + ".initial";
  if (!std::filesystem::exists(copy, unknown)) {
    if (!source.has_files || !source.is_added || !std::filesystem::is_empty(volume, unknown)) return {};
    HF_CHECK(create_volume(copy, uses));
  }
  for (const auto& each : std::filesystem::directory_iterator(copy, unknown)) {
    const std::filesystem::path target = volume / each.path().filename();
    if (renameat2(AT_FDCWD, each.path().c_str(), AT_FDCWD, target.c_str(), RENAME_NOREPLACE) != 0 && errno != EEXIST &&
        errno != EXDEV)
      return system_failure("fill the volume " + volume);
  }
  if (owner_of_folder(volume) == 0 && chown(volume.c_str(), owner_of_folder(copy), static_cast<gid_t>(-1)) != 0)
    return system_failure("change the owner of " + volume);
  HF_CHECK(sync_folder_of(volume + "/any"));
  std::filesystem::remove_all(copy, unknown);
  return sync_folder_of(volume);
}

}  // namespace

Result<std::set<std::string>> create_volumes(const sealed::WorkloadSpec& spec, const ImageOf& image_of,
                                             const std::string& folder, const std::set<std::string>& added) {
  HF_CHECK(make_folder(folder));
  std::error_code unknown;
  std::map<std::string, std::vector<VolumeUse>> volumes;
  for (const sealed::ContainerSpec& each : spec.containers) {
    HF_TRY(const UnpackedImage image, image_of(each));
    HF_TRY(const ContainerUser user, resolve_user(image.rootfs, each.user.empty() ? image.config.user : each.user));
    for (const auto& [path, name] : each.volumes) {
      const std::string initial = find_folder(image.rootfs, path).value_or("");
      volumes[name].push_back({initial, user, !initial.empty() && !std::filesystem::is_empty(initial, unknown),
                               !each.read_only.contains(path), added.contains(each.name)});
    }
  }
  std::set<std::string> created;
  for (const auto& [name, uses] : volumes) {
    const std::string volume = std::filesystem::path(folder) / name;
    if (!std::filesystem::exists(volume, unknown)) created.insert(name);
    HF_CHECK(created.contains(name) ? create_volume(volume, uses) : fill_empty_volume(volume, uses));
  }
  return created;
}

}  // namespace holdfast::workload
