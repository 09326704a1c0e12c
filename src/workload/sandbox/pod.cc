#include "workload/sandbox/pod.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRestartDelayMin{250}, kRestartDelayMax{30'000};
/// A container that has run for this long restarts after the shortest delay again.
constexpr std::chrono::seconds kStableAfter{10};
constexpr std::size_t kOutputLineBytesMax = 16U << 10;
constexpr int kStartFailed = 125;

/// A killed runc leaves its container's control groups behind. All hierarchies are searched, because an earlier gateway
/// may have run in another group than this one. The kernel refuses to remove a group that has processes.
void remove_cgroups(const std::vector<std::string>& names) {
  namespace fs = std::filesystem;
  std::vector<fs::path> pending{"/sys/fs/cgroup"};
  while (!pending.empty()) {
    const fs::path folder = std::move(pending.back());
    pending.pop_back();
    std::error_code failed, ignored;
    for (fs::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
      if (it->is_symlink(ignored) || !it->is_directory(ignored)) continue;
      if (std::ranges::count(names, it->path().filename().string()) > 0) {
        rmdir(it->path().c_str());
      } else {
        pending.push_back(it->path());
      }
    }
  }
}

}  // namespace

Result<void> prepare_host() {
  if (geteuid() != 0 || unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) {
    return fail(Code::refused, "workload.privileges", "",
                "a sandbox needs root with CAP_SYS_ADMIN, to create its namespaces and control groups; run this with "
                "sudo, and not inside an unprivileged container. Nothing was started");
  }
  for (const char* program : {"runc", "umoci", "nft", "ip"}) {
    HF_CHECK(find_program(program, "runc umoci nftables iproute2"));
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
  return {};
}

Result<void> check_container_starts(const std::string& runc, const SandboxNetwork& network, const Bundle& bundle) {
  const std::string state = bundle.folder + "/check";
  const Result<void> created = run_command(
      {{runc, "--root", state, "create", "--bundle", bundle.folder, bundle.name}, network.descriptor(), true});
  if (created) return run_command({{runc, "--root", state, "delete", "--force", bundle.name}, -1, true});
  return fail(
      Code::invalid, "workload.container", bundle.name,
      "the container cannot be created, and nothing was started (runc: " + created.error().what +
          "). Check its command, that control groups are writable, and that its files are not on a noexec mount");
}

Result<void> PrivateTmpfs::mount_at(const std::string& folder) {
  HF_CHECK(make_folder(folder));
  if (mount("tmpfs", folder.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, "mode=700") != 0) {
    return system_failure("mount a file system in memory at " + folder);
  }
  folder_ = folder;
  return {};
}

PrivateTmpfs::~PrivateTmpfs() {
  if (!folder_.empty()) umount2(folder_.c_str(), MNT_DETACH);
}

Pod::Pod(std::string runc, const SandboxNetwork& network, const std::vector<Bundle>& bundles, PodEvents events,
         std::chrono::seconds grace)
    : runc_(std::move(runc)), network_(network), events_(std::move(events)), grace_(grace) {
  for (const Bundle& bundle : bundles) containers_.push_back({bundle});
  remove_leftover_cgroups();
  for (Container& container : containers_) container.thread = std::thread([this, &container] { supervise(container); });
}

Pod::~Pod() {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  changed_.notify_all();
  const auto all_ended = [this] {
    return std::ranges::all_of(containers_, [](const Container& each) { return each.runtime == 0; });
  };
  // runc forwards a signal to the container's first process.
  for (const Container& each : containers_) {
    if (each.runtime != 0) kill(each.runtime, each.bundle.stop_signal);
  }
  if (!changed_.wait_for(lock, grace_, all_ended)) {
    for (const Container& each : containers_) {
      if (each.runtime != 0) kill(each.runtime, SIGKILL);
    }
  }
  lock.unlock();
  for (Container& each : containers_) each.thread.join();
  remove_leftover_cgroups();
}

void Pod::remove_leftover_cgroups() const {
  std::vector<std::string> names;
  names.reserve(containers_.size());
  for (const Container& each : containers_) names.push_back(each.bundle.cgroup);
  remove_cgroups(names);
}

void Pod::supervise(Container& container) {
  std::chrono::milliseconds delay = kRestartDelayMin;
  while (true) {
    const auto started = std::chrono::steady_clock::now();
    const Result<int> exit_code = run_once(container);
    if (!exit_code) events_.on_output(container.bundle.name, exit_code.error().text());
    if (std::chrono::steady_clock::now() - started > kStableAfter) delay = kRestartDelayMin;
    std::unique_lock lock(mutex_);
    if (is_stopping_ || !events_.on_exit(container.bundle.name, exit_code.value_or(kStartFailed))) return;
    if (changed_.wait_for(lock, delay, [this] { return is_stopping_; })) return;
    delay = std::min(2 * delay, kRestartDelayMax);
  }
}

Result<int> Pod::run_once(Container& container) {
  // A killed runc leaves its state behind, with process ids of a namespace that no longer exists.
  const std::string state = container.bundle.folder + "/state";
  std::error_code ignored;
  std::filesystem::remove_all(state, ignored);
  const Descriptor nothing(open("/dev/null", O_RDONLY | O_CLOEXEC));
  std::array<int, 2> ends{};
  if (!nothing || pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("open a pipe");
  Descriptor output(ends[0]), their_output(ends[1]);
  const Command command{{runc_, "--root", state, "run", "--bundle", container.bundle.folder, container.bundle.name},
                        network_.descriptor(),
                        true};
  std::unique_lock lock(mutex_);
  if (is_stopping_) return 0;
  HF_TRY(const pid_t runtime, spawn(command, nothing.get(), their_output.get()));
  container.runtime = runtime;
  lock.unlock();
  close(their_output.release());
  relay_output(container.bundle.name, output.get());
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
