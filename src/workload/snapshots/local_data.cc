// A workload's data under runc: folders in the machine's state folder.
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <filesystem>

#include "base/file.h"
#include "workload/runner.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

class LocalData final : public WorkloadData {
 public:
  explicit LocalData(const Launch& launch)
      : pod_(launch.pod), images_(launch.images_folder), notify_(launch.gateway.notify) {}

  Result<VolumeState> read_state() override {
    const Result<std::string> text = read_file(state_file());
    if (!text && text.error().code == Code::not_found) return VolumeState{};
    HF_CHECK(text);
    return VolumeState::parse(*text);
  }

  Result<void> write_state(const VolumeState& state) override {
    HF_CHECK(make_folder(pod_.volumes_folder));
    // A start that changes nothing must work on a full disk.
    if (read_file(state_file()) == state.encode()) return sync_folder_of(state_file());
    return write_file(state_file(), state.encode(), 0600);
  }

  Result<std::set<std::string>> volumes() override {
    std::set<std::string> out;
    std::error_code failed;
    for (const auto& each : std::filesystem::directory_iterator(pod_.volumes_folder, failed)) {
      if (const std::string name = each.path().filename(); sealed::is_volume_name(name)) out.insert(name);
    }
    if (failed && failed != std::errc::no_such_file_or_directory) return system_failure("list " + pod_.volumes_folder);
    return out;
  }

  Result<CommandEnd> run_tool(const std::string& volume, std::vector<std::string> words,
                              const Streams& streams) override {
    HF_TRY(const std::string env, find_program("env", "coreutils"));
    words.insert(words.begin(), {env, "--chdir", kExposedFolder});
    return stream_command(
        {.words = std::move(words), .is_isolated = true, .exposed = folder_of(volume), .distrusts_exposed = true},
        streams);
  }

  std::set<std::uint64_t> open_inodes(const std::string& volume) override {
    std::set<std::uint64_t> out;
    const auto facts_of = [](const std::string& path, int flags) {
      struct statx facts {};
      statx(AT_FDCWD, path.c_str(), flags | AT_STATX_DONT_SYNC, STATX_MODE | STATX_INO, &facts);
      return facts;
    };
    const auto folder = facts_of(folder_of(volume), 0);
    std::error_code ignored;
    for (const auto& process : std::filesystem::directory_iterator("/proc", ignored)) {
      std::error_code ended;
      for (std::filesystem::directory_iterator each(process.path() / "fd", ended), end; !ended && each != end;
           each.increment(ended)) {
        // The link's mode is that of the descriptor (proc(5)).
        if ((facts_of(each->path(), AT_SYMLINK_NOFOLLOW).stx_mode & 0600U) != 0600) continue;
        const auto file = facts_of(each->path(), 0);
        if (file.stx_dev_major == folder.stx_dev_major && file.stx_dev_minor == folder.stx_dev_minor)
          out.insert(file.stx_ino);
      }
    }
    return out;
  }

  Descriptor open_file(const std::string& volume, const std::string& path, int access) override {
    const Descriptor folder(open(folder_of(volume).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    const open_how how{O_PATH | O_CLOEXEC, 0, RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    const Descriptor found(static_cast<int>(syscall(SYS_openat2, folder.get(), path.c_str(), &how, sizeof how)));
    // Opening a device or a named pipe would have an effect.
    struct stat facts {};
    if (!found || fstat(found.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) return Descriptor();
    return Descriptor(open(("/proc/self/fd/" + std::to_string(found.get())).c_str(), access | O_NONBLOCK | O_CLOEXEC));
  }

  bool can_copy_atomically(const std::set<std::string>& volumes) override {
    const auto is_inside = [this](const std::string& each) {
      return is_in_subvolume(pod_.volumes_folder, folder_of(each));
    };
    if (std::ranges::all_of(volumes, is_inside)) return true;
    if (is_on_btrfs(pod_.volumes_folder))
      notify_(
          "this snapshot is not atomic, because the volumes are not plain folders of one subvolume; see 'Btrfs' in "
          "move-in/snapshots.md");
    return false;
  }

  Result<std::unique_ptr<DisposableFolder>> copy_atomically(const WhilePaused& while_paused) override {
    HF_TRY(auto out, DisposableFolder::create(pod_.volumes_folder));
    // A snapshot writes all dirty pages first, which must not happen during the pause.
    const Descriptor subvolume(open(pod_.volumes_folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!subvolume || syncfs(subvolume.get()) != 0) return system_failure("sync " + pod_.volumes_folder);
    HF_CHECK(while_paused([&] { return out->take_snapshot(subvolume); }));
    return out;
  }

  void detach() override {}
  Result<void> require_unused(const std::string& /*volume*/, const std::stop_token& /*stop*/) override { return {}; }

  /// The contents go first, because the trustee may have made the folder a link to another disk.
  Result<void> remove(const std::set<std::string>& names, Removal /*removal*/) override {
    for (const std::string& name : names) {
      HF_TRY(const CommandEnd end, run_tool(name, {"sh", "-ec", "find . -mindepth 1 -delete; sync -f ."}, {}));
      if (end.exit_code != 0 || std::remove(folder_of(name).c_str()) != 0) {
        return fail(Code::unavailable, "workload.volumes.remain", folder_of(name),
                    "this volume cannot be deleted; unmount and delete it yourself");
      }
    }
    return sync_folder_of(state_file());
  }

  bool has_image(const Hash& image) override { return !images_.find_layout(image).empty(); }

  ByteSource image_source(const Hash& image, const std::stop_token& stop) override {
    if (!has_image(image)) return {};
    return [this, image, stop](const ByteSink& sink) { return archive_folder(images_.find_layout(image), sink, stop); };
  }

  Result<std::map<std::string, std::string>> secrets(const sealed::WorkloadSpec& spec) override {
    std::map<std::string, std::string> out;
    for (const sealed::ContainerSpec& container : spec.containers) {
      for (const std::string& name : container.all_secrets()) {
        const std::string file = container.secret_file(pod_.secrets_folder, name);
        HF_TRY(const std::string content, read_file(pod_.secrets_folder + "/" + file));
        out[file] = to_base64(content);
      }
    }
    return out;
  }

  Result<std::set<std::string>> finished_jobs() override { return TaskHistory(pod_.volumes_folder).marks(); }

 private:
  std::string folder_of(const std::string& volume) const { return std::filesystem::path(pod_.volumes_folder) / volume; }
  /// It is among the volumes, so that it is moved or deleted with them.
  std::string state_file() const { return pod_.volumes_folder + "/.snapshot-state"; }

  const PodSetup& pod_;
  ImageStore images_;
  std::function<void(const std::string&)> notify_;
};

}  // namespace

std::unique_ptr<WorkloadData> open_local_data(const Launch& launch) { return std::make_unique<LocalData>(launch); }

}  // namespace holdfast::workload
