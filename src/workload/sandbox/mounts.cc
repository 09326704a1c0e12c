#include "workload/sandbox/mounts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <csignal>

namespace holdfast::workload {
namespace {

Result<Descriptor> map_ids_of(pid_t child) {
  const std::string mapping = fmt::format("0 {} {}\n", kFirstHostId, kMappedIds);
  for (const char* name : {"uid_map", "gid_map"}) {
    const Descriptor file(open(fmt::format("/proc/{}/{}", child, name).c_str(), O_WRONLY | O_CLOEXEC));
    if (!file || !write_all(file.get(), mapping)) return system_failure("map the IDs of a user namespace");
  }
  Descriptor out(open(fmt::format("/proc/{}/ns/user", child).c_str(), O_RDONLY | O_CLOEXEC));
  if (!out) return system_failure("open a user namespace");
  return out;
}

/// The copy is attached nowhere, and ends with its descriptor.
Result<Descriptor> copy_mount(const std::string& folder, int mapping) {
  Descriptor out(open_tree(AT_FDCWD, folder.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  if (!out) return system_failure("mount " + folder);
  if (mapping < 0) return out;
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_IDMAP;
  attributes.userns_fd = static_cast<std::uint64_t>(mapping);
  if (mount_setattr(out.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0) return out;
  return system_failure("make an ID-mapped mount of " + folder);
}

}  // namespace

Result<PrivateTmpfs> PrivateTmpfs::create(const std::string& folder, const char* options) {
  HF_CHECK(make_folder(folder));
  if (mount("tmpfs", folder.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, options) != 0) {
    return system_failure("mount a file system in memory at " + folder);
  }
  return PrivateTmpfs(folder);
}

PrivateTmpfs::~PrivateTmpfs() {
  if (!folder_.empty()) umount2(folder_.c_str(), MNT_DETACH);
}

Result<std::unique_ptr<Overlay>> Overlay::create(const std::string& lower, const std::string& scratch,
                                                 const std::string& target) {
  HF_TRY(TemporaryFolder changes, TemporaryFolder::create(scratch));
  const std::string upper = changes.path() + "/upper";
  for (const std::string& each : {upper, changes.path() + "/work", target}) HF_CHECK(make_folder(each, 0755));
  // Descriptors stand for the paths, in which a comma or a colon would have a meaning.
  const Descriptor below(open(lower.c_str(), O_PATH | O_CLOEXEC)),
      above(open(changes.path().c_str(), O_PATH | O_CLOEXEC));
  const std::string options = fmt::format("lowerdir={0}{1},upperdir={0}{2}/upper,workdir={0}{2}/work,volatile",
                                          "/proc/thread-self/fd/", below.get(), above.get());
  struct stat root {};
  if (fstat(below.get(), &root) != 0 || chown(upper.c_str(), root.st_uid, root.st_gid) != 0 ||
      mount("overlay", target.c_str(), "overlay", MS_NOSUID | MS_NODEV, options.c_str()) != 0) {
    return system_failure("mount an overlay for 'writable-root' or 'files', which need Linux 5.19");
  }
  return std::make_unique<Overlay>(std::move(changes), target);
}

Overlay::~Overlay() {
  umount2(target_.c_str(), MNT_DETACH);
  // This also detaches the copies that other runc processes have inherited (mount_namespaces(7)).
  rmdir(target_.c_str());
}

Result<Descriptor> create_id_mapping() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("open a pipe");
  const Descriptor waiting(ends[0]), holding(ends[1]);
  const auto child =
      static_cast<pid_t>(syscall(SYS_clone, SIGCHLD | CLONE_NEWUSER, nullptr, nullptr, nullptr, nullptr));
  if (child < 0) return system_failure("create a user namespace");
  if (child == 0) {
    // The pipe ends this child if its parent dies first.
    close(holding.get());
    char byte = 0;
    _exit(static_cast<int>(read(waiting.get(), &byte, 1)));
  }
  Result<Descriptor> out = map_ids_of(child);
  kill(child, SIGKILL);
  wait_for_exit(child);
  return out;
}

Result<void> bind_folder(const std::string& source, const std::string& target, int mapping) {
  HF_TRY(const Descriptor copy, copy_mount(source, mapping));
  HF_CHECK(make_folder(target));
  // The flags are set here, because a user namespace cannot clear those that it inherits, as runc would try to.
  if (move_mount(copy.get(), "", AT_FDCWD, target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0 ||
      mount(nullptr, target.c_str(), nullptr, MS_BIND | MS_REMOUNT | MS_NOSUID | MS_NODEV, nullptr) != 0) {
    return system_failure("mount " + source);
  }
  return {};
}

Result<void> check_id_mapping(const std::string& folder, int mapping) {
  HF_CHECK(copy_mount(folder, mapping));
  return {};
}

}  // namespace holdfast::workload
