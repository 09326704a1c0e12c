#include "workload/sandbox/pod.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "workload/sandbox/cgroups.h"
#include "workload/sandbox/rootfs.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRestartDelayMin{250}, kRestartDelayMax{30'000};
/// A container that has run for this long restarts after the shortest delay again.
constexpr std::chrono::seconds kStableAfter{10};
/// After a run shorter than this, a container must also outlast that run before it counts as running again.
constexpr std::chrono::seconds kShortRunMax{300};
constexpr std::size_t kOutputLineBytesMax = 16U << 10;
constexpr std::uint64_t kTaskRestartsMax = 6;
constexpr std::chrono::hours kTaskRunsMax{6};
constexpr int kStartFailed = 125;

Command runc_command(const std::string& runc, const Bundle& bundle, int network, std::vector<std::string> words) {
  words.insert(words.begin(), {runc, "--root", std::string(kExposedFolder) + "/state"});
  words.push_back(bundle.spec.name);
  return {std::move(words), network, true, bundle.folder.path()};
}

/// runc does not forward every signal: it keeps SIGWINCH, which stops Apache, and some real-time signals. The signal
/// therefore goes to the container's first process, whose ID is valid in the /proc of runc's namespaces.
void send_stop_signal(const Bundle& bundle, pid_t runtime) {
  pid_t first = 0;
  std::ifstream(bundle.folder.path() + "/state/first.pid") >> first;
  const std::string path = "/proc/" + std::to_string(runtime) + "/root/proc/" + std::to_string(first);
  const Descriptor process(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!process || syscall(SYS_pidfd_send_signal, process.get(), bundle.stop_signal, nullptr, 0) != 0) {
    kill(runtime, bundle.stop_signal);  // The container is still being created.
  }
}

/// Before 1.1.8, runc ignores the option `mode` and gives a tmpfs the mode of its mount point in the image.
Result<void> open_tmpfs_mount_points(const Bundle& bundle) {
  for (const std::string& path : bundle.tmpfs) {
    const auto folder = find_folder(bundle.folder.path() + "/rootfs", path);
    if (folder && chmod(folder->c_str(), 01777) != 0) return system_failure("change the mode of " + *folder);
  }
  return {};
}

}  // namespace

Result<void> prepare_host(bool runs_containers) {
  if (geteuid() != 0 || unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) {
    return fail(Code::refused, "workload.privileges", "",
                "a sandbox needs root with CAP_SYS_ADMIN, to create its namespaces and control groups; run this with "
                "sudo, and not inside an unprivileged container. Nothing was started");
  }
  for (const char* program : {"runc", "umoci", "nft", "ip"}) {
    if (runs_containers) HF_CHECK(find_program(program, "runc umoci nftables iproute2"));
  }
  // A closed pipe on standard output must not end the gateway before it has stopped the containers and logged that.
  signal(SIGPIPE, SIG_IGN);
  // Users other than root must be able to read what a container gets. The folders above it are private.
  umask(022);
  // Each connection takes two descriptors.
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  const rlimit no_core_dumps{1, 1};  // Containers inherit this hard limit; bundle.cc says why it is not 0.
  setrlimit(RLIMIT_CORE, &no_core_dumps);
  return make_folder(kExposedFolder, 0755);
}

Result<void> check_container_starts(const std::string& runc, const SandboxNetwork& network, const Bundle& bundle) {
  const Result<void> created =
      run_command(runc_command(runc, bundle, network.descriptor(), {"create", "--bundle", kExposedFolder}));
  if (created) {
    HF_CHECK(run_command(runc_command(runc, bundle, -1, {"delete", "--force"})));
    return open_tmpfs_mount_points(bundle);  // runc has now created the missing ones.
  }
  return fail(Code::invalid, "workload.container", bundle.spec.name,
              "the container cannot be created, and nothing was started (runc: " + created.error().what +
                  "). Check its command, and that control groups are writable");
}

void Pod::start(const Bundles& bundles) {
  const std::lock_guard changing(change_mutex_);
  Bundles added;
  std::vector<std::string> cgroups;
  for (const auto& bundle : bundles) {
    if (std::ranges::count(containers_, bundle, &Container::bundle) > 0) continue;
    added.push_back(bundle);
    cgroups.insert(cgroups.end(), bundle->cgroups.begin(), bundle->cgroups.end());
  }
  remove_cgroups(cgroups);
  const std::lock_guard lock(mutex_);
  for (const auto& bundle : added) {
    Container& container = containers_.emplace_back(Container{bundle});
    container.thread = std::thread([this, &container] { supervise(container); });
  }
}

void Pod::stop_except(const Bundles& kept) {
  const std::lock_guard changing(change_mutex_);
  std::unique_lock lock(mutex_);
  std::vector<Container*> stopping;
  for (Container& each : containers_) {
    if (std::ranges::count(kept, each.bundle) > 0) continue;
    each.is_stopping = true;
    stopping.push_back(&each);
    if (each.runtime != 0) send_stop_signal(*each.bundle, each.runtime);
  }
  changed_.notify_all();
  changed_.wait_for(lock, grace_, [&stopping] {
    return std::ranges::all_of(stopping, [](const Container* each) { return each->runtime == 0; });
  });
  for (const Container* each : stopping) {
    if (each->runtime != 0) kill(each->runtime, SIGKILL);
  }
  lock.unlock();
  std::vector<std::string> cgroups;
  for (Container* each : stopping) {
    each->thread.join();
    cgroups.insert(cgroups.end(), each->bundle->cgroups.begin(), each->bundle->cgroups.end());
  }
  remove_cgroups(cgroups);
  lock.lock();
  containers_.remove_if([](const Container& each) { return each.is_stopping; });
}

std::vector<ContainerState> Pod::states() const {
  const std::lock_guard lock(mutex_);
  const Time now = std::chrono::steady_clock::now();
  std::vector<ContainerState> out;
  out.reserve(containers_.size());
  for (const Container& each : containers_) {
    const char* state = now < each.stable_at ? "restarting" : "running";
    out.push_back({each.bundle->spec.name, each.has_finished ? "finished" : state, each.restarts});
  }
  std::ranges::sort(out, {}, &ContainerState::name);
  return out;
}

bool Pod::is_up() const {
  const std::lock_guard lock(mutex_);
  const Time before = std::chrono::steady_clock::now() - std::chrono::seconds(1);
  return std::ranges::all_of(containers_, [before](const Container& each) {
    if (each.bundle->spec.restart == sealed::Restart::on_failure) return each.has_finished;
    return each.runtime != 0 && each.started_at < before;
  });
}

bool Pod::has_running_task() const {
  const std::lock_guard lock(mutex_);
  const Time before = std::chrono::steady_clock::now() - kStableAfter;
  return std::ranges::any_of(containers_, [before](const Container& each) {
    return each.bundle->spec.restart == sealed::Restart::on_failure && !each.has_finished &&
           (each.runtime == 0 || before - each.started_at < kTaskRunsMax) &&
           (each.restarts < kTaskRestartsMax || (each.runtime != 0 && each.started_at < before));
  });
}

Result<bool> Pod::while_paused(std::chrono::milliseconds longest, const std::function<Result<void>()>& work,
                               const std::set<std::string>& spared) {
  const std::lock_guard changing(change_mutex_);
  std::vector<std::string> cgroups;
  std::unique_lock lock(mutex_);
  for (const Container& each : containers_) {
    if (each.runtime != 0 && !spared.contains(each.bundle->spec.name))
      cgroups.push_back(each.bundle->cgroups.at(static_cast<std::size_t>(each.bundle->slot)));
  }
  lock.unlock();
  return while_frozen(cgroups, longest, work);
}

Result<CommandEnd> Pod::execute(const std::string& name, const std::vector<std::string>& words,
                                const Streams& streams) const {
  HF_TRY(const std::string nsenter, find_program("nsenter", "util-linux"));
  const auto find_runtime = [&]() -> pid_t {
    const std::lock_guard lock(mutex_);
    const auto found =
        std::ranges::find_if(containers_, [&](const auto& each) { return each.bundle->spec.name == name; });
    return found == containers_.end() ? 0 : found->runtime;
  };
  const pid_t runtime = find_runtime();
  if (runtime == 0) return CommandEnd{kStartFailed, "[the container does not run]"};
  // runc's state is valid only in its own namespaces. The command gets the network in which runc is started.
  const auto beside_runc = [&](std::vector<std::string> own) {
    own.insert(own.begin(), {nsenter, "--target", std::to_string(runtime), "--mount", "--pid", "--root", "--wd", "--"});
    return Command{std::move(own), network_.descriptor()};
  };
  const std::string state = std::string(kExposedFolder) + "/state", pid_file = state + "/command.pid";
  Command command = beside_runc({runc_, "--root", state, "exec", "--pid-file", pid_file, name});
  command.words.insert(command.words.end(), words.begin(), words.end());
  // runc gives the command a process group of its own.
  const auto kill_group = [&] {
    if (find_runtime() != runtime) return;
    static_cast<void>(run_command(beside_runc({"sh", "-ec", "id=$(cat \"$0\"); kill -s KILL -- \"-$id\"", pid_file})));
  };
  unlink(("/proc/" + std::to_string(runtime) + "/root" + pid_file).c_str());
  return stream_command(command, streams, kill_group);
}

void Pod::supervise(Container& container) {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  std::chrono::milliseconds delay = kRestartDelayMin;
  while (true) {
    const Time started = std::chrono::steady_clock::now();
    const Result<int> exit_code = run_once(container);
    if (!exit_code) events_.on_output(spec.name, exit_code.error().text());
    const Time ended = std::chrono::steady_clock::now();
    if (ended - started > kStableAfter) delay = kRestartDelayMin;
    std::unique_lock lock(mutex_);
    if (container.is_stopping) return;
    container.has_finished = !events_.on_exit(spec, exit_code.value_or(kStartFailed));
    if (container.has_finished) return;
    container.stable_at = ended + delay;
    // One exit, as when its database was not up yet, is no crash loop.
    if (++container.restarts > 1) {
      container.stable_at += kStableAfter;
      if (ended - started < kShortRunMax) container.stable_at += ended - started;
    }
    if (changed_.wait_for(lock, delay, [&container] { return container.is_stopping; })) return;
    delay = std::min(2 * delay, kRestartDelayMax);
  }
}

Result<int> Pod::run_once(Container& container) {
  // A killed runc leaves its state behind, with process ids of a namespace that no longer exists.
  const std::string state = container.bundle->folder.path() + "/state";
  std::error_code ignored;
  std::filesystem::remove_all(state, ignored);
  const Descriptor nothing(open("/dev/null", O_RDONLY | O_CLOEXEC));
  std::array<int, 2> ends{};
  if (!nothing || pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("open a pipe");
  Descriptor output(ends[0]), their_output(ends[1]);
  const std::string pid_file = std::string(kExposedFolder) + "/state/first.pid";
  const Command command = runc_command(runc_, *container.bundle, network_.descriptor(),
                                       {"run", "--bundle", kExposedFolder, "--pid-file", pid_file});
  std::unique_lock lock(mutex_);
  if (container.is_stopping) return 0;
  HF_TRY(const pid_t runtime, spawn(command, nothing.get(), their_output.get()));
  container.runtime = runtime;
  container.started_at = std::chrono::steady_clock::now();
  lock.unlock();
  close(their_output.release());
  relay_output(container.bundle->spec.name, output.get());
  // runc holds the pipe until it exits. Its id is forgotten before it is reaped, so no other process gets a signal.
  lock.lock();
  container.runtime = 0;
  changed_.notify_all();
  lock.unlock();
  return wait_for_exit(runtime);
}

void Pod::relay_output(const std::string& name, int output) const {
  std::string pending;
  std::array<char, kOutputLineBytesMax> chunk{};
  while (true) {
    const ssize_t size = read(output, chunk.data(), chunk.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    pending.append(chunk.data(), static_cast<std::size_t>(size));
    std::string_view rest = pending;
    for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
      events_.on_output(name, rest.substr(0, end));
      rest.remove_prefix(end + 1);
    }
    if (rest.size() >= kOutputLineBytesMax) events_.on_output(name, std::exchange(rest, {}));
    pending.erase(0, pending.size() - rest.size());
  }
  if (!pending.empty()) events_.on_output(name, pending);
}

}  // namespace holdfast::workload
