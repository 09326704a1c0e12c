#include "workload/sandbox/pod.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/disk_space.h"
#include "base/service_status.h"
#include "workload/sandbox/cgroups.h"
#include "workload/sandbox/listeners.h"
#include "workload/sandbox/masked_output.h"
#include "workload/sandbox/rootfs.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kRestartDelayMin{250}, kRestartDelayMax{30'000};
/// A container that has run for this long restarts after the shortest delay again.
constexpr std::chrono::seconds kStableAfter{10};
/// After a run shorter than this, a container must also outlast that run before it counts as running again.
constexpr std::chrono::seconds kShortRunMax{300};
constexpr std::uint64_t kTaskRestartsMax = 6;
constexpr std::chrono::hours kTaskRunsMax{6};
/// After this time, a container counts as a service if only its `restart` made it a task.
constexpr std::chrono::minutes kImpliedTaskRunsMax{5};
constexpr int kStartFailed = 125, kFirstSignalCode = 129, kLastSignalCode = 192;
/// These take over half a minute, which an app may spend waiting for its database.
constexpr std::uint64_t kCrashLoopExits = 8;
constexpr std::chrono::milliseconds kOrderCheckEvery{50}, kRoomCheckEvery{500};

int namespace_of(const Bundle& bundle, const SandboxNetwork& shared) {
  return (bundle.network ? *bundle.network : shared).descriptor();
}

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
  if (runs_containers) {
    // The advice names runc only if it is missing, because Debian's package would remove Docker's own, which have one.
    HF_CHECK(find_program("runc", "runc umoci nftables iproute2"));
    for (const char* program : {"umoci", "nft", "ip"}) HF_CHECK(find_program(program, "umoci nftables iproute2"));
    make_room_for_cgroups();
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
  HF_TRY(const auto root, mount_root(bundle));
  const Result<void> created =
      run_command(runc_command(runc, bundle, namespace_of(bundle, network), {"create", "--bundle", kExposedFolder}));
  if (created) {
    HF_CHECK(run_command(runc_command(runc, bundle, -1, {"delete", "--force"})));
    return open_tmpfs_mount_points(bundle);  // runc has now created the missing ones.
  }
  return fail(Code::invalid, "workload.container", bundle.spec.name,
              "the container cannot be created, and nothing was started (runc: " + created.error().what +
                  "). Check its command, and that control groups are writable");
}

void Pod::start(const Bundles& bundles, std::set<std::string> held, std::set<std::string> ignoring_health) {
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
  held_ = std::move(held);
  ignoring_health_ = std::move(ignoring_health);
  for (const auto& bundle : added) {
    Container& container = containers_.emplace_back(Container{bundle});
    mask_.add(bundle->substituted.values);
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
  }
  changed_.notify_all();
  stop_in_order(stopping, lock);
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

void Pod::stop_in_order(const std::vector<Container*>& stopping, std::unique_lock<std::mutex>& lock) {
  std::map<const Container*, Time> deadlines;
  while (std::ranges::any_of(stopping, [](const Container* each) { return each->runtime != 0; })) {
    const Time now = std::chrono::steady_clock::now();
    // A dependency also counts through a task that has finished.
    std::set<std::string> needed;
    for (bool has_grown = true; std::exchange(has_grown, false);) {
      for (const Container* each : stopping) {
        if (each->runtime == 0 && !needed.contains(each->bundle->spec.name)) continue;
        for (const auto& other : each->bundle->spec.depends_on)
          has_grown = needed.insert(other.first).second || has_grown;
      }
    }
    for (const Container* each : stopping) {
      const sealed::ContainerSpec& spec = each->bundle->spec;
      if (each->runtime == 0 || needed.contains(spec.name)) continue;
      const auto grace = spec.stop_grace_s == 0 ? grace_ : std::chrono::seconds(spec.stop_grace_s);
      if (deadlines.try_emplace(each, now + grace).second) send_stop_signal(*each->bundle, each->runtime);
      if (now >= deadlines[each]) kill(each->runtime, SIGKILL);
    }
    changed_.wait_for(lock, kOrderCheckEvery);
  }
}

bool Pod::is_met(const std::string& name, sealed::StartCondition condition, bool accepts_unhealthy) const {
  const auto other =
      std::ranges::find_if(containers_, [&](const auto& each) { return each.bundle->spec.name == name; });
  if (other == containers_.end()) return held_.contains(name);
  if (other->is_stopping) return false;
  switch (condition) {
    case sealed::StartCondition::started:
      return other->exit_code ||
             (other->runtime != 0 && access((other->bundle->folder.path() + "/state/first.pid").c_str(), F_OK) == 0);
    case sealed::StartCondition::healthy:
      return other->runtime != 0 &&
             (other->health == Health::healthy || (accepts_unhealthy && other->health == Health::unhealthy));
    case sealed::StartCondition::completed:
      return other->has_finished && other->exit_code == 0;
  }
  return false;
}

bool Pod::is_waiting(const Container& container) const {
  const bool accepts_unhealthy = ignoring_health_.contains(container.bundle->spec.name) && !is_task(container);
  return !container.has_begun && !std::ranges::all_of(container.bundle->spec.depends_on, [&](const auto& each) {
    return is_met(each.first, each.second, accepts_unhealthy);
  });
}

bool awaits_end_of(const sealed::ContainerSpec& container, const std::string& name) {
  const auto awaited = container.depends_on.find(name);
  return awaited != container.depends_on.end() && awaited->second == sealed::StartCondition::completed;
}

bool Pod::is_task(const Container& container) const {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  return (spec.is_task() && !container.is_service) || std::ranges::any_of(containers_, [&spec](const Container& other) {
           return awaits_end_of(other.bundle->spec, spec.name);
         });
}

bool Pod::is_up(const Container& container, std::chrono::seconds for_at_least) const {
  if (container.has_finished) return container.exit_code == 0;
  if (container.runtime == 0 || is_task(container)) return false;
  if (!container.bundle->spec.health.command.empty()) return container.health == Health::healthy;
  return container.started_at + for_at_least < std::chrono::steady_clock::now();
}

ContainerState Pod::state_of(const Container& container) const {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  ContainerState out{spec.name,          "running",           container.restarts,
                     Readiness::pending, container.is_in_run, container.exit_code};
  if (container.has_finished) {
    out.state = container.exit_code == 0 ? "finished" : "failed";
  } else if (container.is_undecided) {
    return {spec.name, "waiting", container.restarts, Readiness::failed, false, container.exit_code, true};
  } else if (is_waiting(container)) {
    out.state = "waiting";
  } else if (std::chrono::steady_clock::now() < container.stable_at) {
    out.state = "restarting";
    if (container.exits_in_a_row >= kCrashLoopExits) out.readiness = Readiness::failed;
    return out;
  } else if (!spec.health.command.empty() && container.health != Health::healthy) {
    out.state = container.health == Health::starting ? "starting" : "unhealthy";
  }
  if (is_up(container, kStableAfter)) out.readiness = Readiness::ready;
  if (out.state == "failed" || out.state == "unhealthy") out.readiness = Readiness::failed;
  return out;
}

std::vector<ContainerState> Pod::states() const {
  const std::lock_guard lock(mutex_);
  std::vector<ContainerState> out;
  out.reserve(containers_.size());
  for (const Container& each : containers_) out.push_back(state_of(each));
  std::ranges::sort(out, {}, &ContainerState::name);
  return out;
}

bool Pod::is_up() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::all_of(containers_,
                             [this](const Container& each) { return is_up(each, std::chrono::seconds(1)); });
}

bool Pod::has_running_task() const {
  const bool is_stuck = readiness_of(states()) == Readiness::failed;
  const std::lock_guard lock(mutex_);
  const Time before = std::chrono::steady_clock::now() - kStableAfter;
  return std::ranges::any_of(containers_, [&](const Container& each) {
    return is_task(each) && !each.has_finished && !each.is_undecided && !(is_stuck && is_waiting(each)) &&
           (each.runtime == 0 || before - each.started_at < kTaskRunsMax) &&
           (each.restarts < kTaskRestartsMax || (each.runtime != 0 && each.started_at < before));
  });
}

Result<bool> Pod::while_paused(std::chrono::milliseconds longest, const std::function<Result<void>()>& work,
                               const std::set<std::string>& spared) {
  const std::lock_guard changing(change_mutex_);
  std::vector<std::string> cgroups;
  std::unique_lock lock(mutex_);
  for (Container& each : containers_) {
    each.is_paused = !spared.contains(each.bundle->spec.name);
    if (each.runtime != 0 && each.is_paused)
      cgroups.push_back(each.bundle->cgroups.at(static_cast<std::size_t>(each.bundle->slot)));
  }
  lock.unlock();
  ++pauses_begun_;
  Result<bool> out = while_frozen(cgroups, longest, work);
  ++pauses_ended_;
  lock.lock();
  for (Container& each : containers_) each.is_paused = false;
  changed_.notify_all();
  return out;
}

Result<void> Pod::decide(const std::string& name, bool has_succeeded) const {
  std::unique_lock lock(mutex_);
  const auto task = std::ranges::find_if(
      containers_, [&](const Container& each) { return each.bundle->spec.name == name && each.is_undecided; });
  if (task == containers_.end()) return fail(Code::conflict, "workload.exec", "", "this task waits for no decision");
  const std::string mark = task->bundle->task_mark;
  lock.unlock();
  return has_succeeded ? history_.record_success(mark) : history_.record_failure(mark);
}

Result<CommandEnd> Pod::execute(const std::string& name, const std::vector<std::string>& words,
                                const Streams& streams) const {
  HF_TRY(const std::string nsenter, find_program("nsenter", "util-linux"));
  int network = network_.descriptor();
  const auto find_runtime = [&]() -> pid_t {
    const std::lock_guard lock(mutex_);
    const auto found =
        std::ranges::find_if(containers_, [&](const auto& each) { return each.bundle->spec.name == name; });
    if (found != containers_.end()) network = namespace_of(*found->bundle, network_);
    return found == containers_.end() ? 0 : found->runtime;
  };
  const auto is_paused = [&name](const Container& each) { return each.is_paused && each.bundle->spec.name == name; };
  // runc refuses to enter a paused container.
  for (std::unique_lock lock(mutex_); std::ranges::any_of(containers_, is_paused) && !streams.stop.stop_requested();)
    changed_.wait_for(lock, kOrderCheckEvery);
  const pid_t runtime = find_runtime();
  if (runtime == 0) return CommandEnd{kStartFailed, "[the container does not run]"};
  // runc's state is valid only in its own namespaces. The command gets the network in which runc is started.
  const auto beside_runc = [&](std::vector<std::string> own) {
    own.insert(own.begin(), {nsenter, "--target", std::to_string(runtime), "--mount", "--pid", "--root", "--wd", "--"});
    return Command{std::move(own), network};
  };
  const std::string state = std::string(kExposedFolder) + "/state";
  // runc knows a container only a moment after its own start, and announces that to nobody.
  const std::string record = "/proc/" + std::to_string(runtime) + "/root" + state + "/" + name + "/state.json";
  const Time deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (::access(record.c_str(), F_OK) != 0 && find_runtime() == runtime &&
         std::chrono::steady_clock::now() < deadline) {
    if (!sleep_unless_stopped(streams.stop, std::chrono::milliseconds(10))) break;
  }
  const std::string pid_file = state + "/command-" + std::to_string(++commands_) + ".pid";
  Command command = beside_runc({runc_, "--root", state, "exec", "--pid-file", pid_file, name});
  command.words.insert(command.words.end(), words.begin(), words.end());
  // runc gives the command a process group of its own.
  const auto kill_group = [&] {
    if (find_runtime() != runtime) return;
    static_cast<void>(run_command(beside_runc({"sh", "-ec", "id=$(cat \"$0\"); kill -s KILL -- \"-$id\"", pid_file})));
  };
  Result<CommandEnd> end = stream_masked(command, streams, mask_, kill_group);
  if (find_runtime() == runtime) unlink(("/proc/" + std::to_string(runtime) + "/root" + pid_file).c_str());
  return end;
}

void Pod::check_health(Container& container, const std::stop_token& stop) {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  const Time started = std::chrono::steady_clock::now();
  HealthTracker tracker(spec.health);
  while (sleep_unless_stopped(stop, tracker.pause(std::chrono::steady_clock::now() - started))) {
    const auto age = std::chrono::steady_clock::now() - started;
    const std::uint64_t pauses = pauses_ended_;
    const Result<CommandEnd> end = execute(spec.name, container.bundle->substituted.health_command,
                                           {{}, {}, stop, std::chrono::seconds(spec.health.timeout_s)});
    const bool has_passed = end && end->exit_code == 0;
    if (!has_passed && pauses != pauses_begun_) continue;  // A snapshot has paused the containers.
    const Health health =
        tracker.record(has_passed, age, !has_passed && events_.is_disk_full && events_.is_disk_full());
    std::unique_lock lock(mutex_);
    if (container.is_stopping || container.runtime == 0) return;
    if (tracker.is_stuck_after_full_disk() && !is_task(container)) return end_stuck_run(container, lock);
    if (std::exchange(container.health, health) == health) continue;
    lock.unlock();
    events_.on_output(spec.name, has_passed ? "[healthy]" : "[unhealthy]");
    if (has_passed) continue;
    std::istringstream lines(end ? end->messages : "the check did not finish within its timeout");
    for (std::string line; std::getline(lines, line);) events_.on_output(spec.name, "[healthcheck] " + line);
  }
}

void Pod::await_dependencies(Container& container, std::unique_lock<std::mutex>& lock) {
  while (!container.is_stopping && is_waiting(container)) changed_.wait_for(lock, kOrderCheckEvery);
  container.has_begun = true;
}

/// Some databases refuse all writes after one has failed, until they restart.
void Pod::end_stuck_run(Container& container, std::unique_lock<std::mutex>& lock) {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  events_.on_output(spec.name, "[unhealthy since the disk was full; restarting]");
  container.is_stuck = true;
  send_stop_signal(*container.bundle, container.runtime);
  const auto grace = spec.stop_grace_s == 0 ? grace_ : std::chrono::seconds(spec.stop_grace_s);
  if (!changed_.wait_for(lock, grace, [&container] { return container.runtime == 0; }))
    kill(container.runtime, SIGKILL);
}

void Pod::await_room(const Container& container, Time until, std::unique_lock<std::mutex>& lock) {
  for (bool is_full = true; is_full && std::chrono::steady_clock::now() < until;) {
    if (changed_.wait_for(lock, kRoomCheckEvery, [&container] { return container.is_stopping; })) return;
    lock.unlock();
    is_full = events_.is_disk_full();
    lock.lock();
  }
}

bool Pod::record_task(const Container& container, const std::function<Result<void>()>& step,
                      std::unique_lock<std::mutex>& lock) {
  for (bool is_first = true;; is_first = false) {
    lock.unlock();
    const Result<void> recorded = step();
    if (!recorded && is_first) events_.on_output(container.bundle->spec.name, recorded.error().text());
    lock.lock();
    if (recorded || !is_out_of_space(recorded.error()) || container.is_stopping) return recorded.has_value();
    changed_.wait_for(lock, kRoomCheckEvery, [&container] { return container.is_stopping; });
  }
}

/// A migration that ran twice could ruin the data, so it runs only once its start is on the disk.
bool Pod::begin_task(Container& container, std::unique_lock<std::mutex>& lock) {
  const std::string& mark = container.bundle->task_mark;
  const bool was_undecided = events_.on_undecided && history_.is_open(mark);
  if (was_undecided) {
    container.is_undecided = true;
    WaitStatus waiting;
    waiting.set(events_.on_undecided(container.bundle->spec.name));
    while (!container.is_stopping && history_.is_open(mark)) changed_.wait_for(lock, kOrderCheckEvery);
    container.is_undecided = false;
  }
  if (container.is_stopping) return false;
  const bool has_succeeded = was_undecided && history_.has(mark);
  if (!has_succeeded && record_task(
                            container, [&] { return history_.record_start(mark); }, lock))
    return true;
  container.has_finished = true;
  container.exit_code = has_succeeded ? 0 : kStartFailed;
  return false;
}

/// A signal or a stop can end a task after its commit, and a task that was told to stop may exit with 0 before its work
/// is done. Its exit code is then no outcome.
void Pod::end_task(const Container& container, std::optional<int> exit_code, std::unique_lock<std::mutex>& lock) {
  const std::string& mark = container.bundle->task_mark;
  if (exit_code && (container.is_stopping || (exit_code >= kFirstSignalCode && exit_code <= kLastSignalCode))) return;
  record_task(
      container, [&] { return exit_code == 0 ? history_.record_success(mark) : history_.record_failure(mark); }, lock);
}

/// A workload file can give `restart: on-failure` to a web server or a worker.
void Pod::watch_for_service(Container& container, pid_t runtime, const std::stop_token& stop) {
  const Time until = std::chrono::steady_clock::now() + kImpliedTaskRunsMax;
  while (sleep_unless_stopped(stop, kRoomCheckEvery)) {
    if (std::chrono::steady_clock::now() < until && !has_listener(runtime)) continue;
    const std::lock_guard lock(mutex_);
    container.is_service = true;
    return;
  }
}

void Pod::supervise(Container& container) {
  const sealed::ContainerSpec& spec = container.bundle->spec;
  std::unique_lock lock(mutex_);
  // A task that has run before still waits, because those that depend on it rely on its dependencies too.
  await_dependencies(container, lock);
  if (history_.has(container.bundle->task_mark)) {
    container.has_finished = true;
    container.exit_code = 0;
    return;
  }
  std::chrono::milliseconds delay = kRestartDelayMin;
  while (!spec.runs_once || begin_task(container, lock)) {
    container.is_in_run = true;
    lock.unlock();
    const Time started = std::chrono::steady_clock::now();
    const Result<int> exit_code = run_once(container);
    if (!exit_code) events_.on_output(spec.name, exit_code.error().text());
    const Time ended = std::chrono::steady_clock::now();
    if (ended - started > kStableAfter) delay = kRestartDelayMin;
    const bool lacks_room = exit_code.value_or(kStartFailed) != 0 && events_.is_disk_full && events_.is_disk_full();
    lock.lock();
    const bool has_run = exit_code && container.started_at >= started;
    if (spec.runs_once) end_task(container, has_run ? std::optional(*exit_code) : std::nullopt, lock);
    if (container.is_stopping) return;
    if (std::exchange(container.is_stuck, false)) {
      ++container.restarts;
      continue;
    }
    container.is_in_run = false;
    container.exit_code = exit_code.value_or(kStartFailed);
    if (spec.runs_once && events_.on_undecided && history_.is_open(container.bundle->task_mark)) {
      events_.on_output(spec.name, "[exited with code " + std::to_string(*container.exit_code) + "]");
      continue;
    }
    const bool restarts = events_.on_exit(spec, exit_code.value_or(kStartFailed));
    if (lacks_room) {
      events_.on_output(spec.name, "[the disk is full; starts again when there is room]");
      ++container.restarts;
      container.stable_at = Time::max();
      await_room(container, restarts ? ended + delay : Time::max(), lock);
      if (container.is_stopping) return;
      container.stable_at = {};
      delay = std::min(2 * delay, kRestartDelayMax);
      continue;
    }
    container.has_finished = !restarts;
    if (container.has_finished) return;
    container.exits_in_a_row = ended - started < kShortRunMax ? container.exits_in_a_row + 1 : 1;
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
  HF_TRY(const auto root, mount_root(*container.bundle));
  if (root) HF_CHECK(open_tmpfs_mount_points(*container.bundle));
  const Descriptor nothing(open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (!nothing) return system_failure("open /dev/null");
  Descriptor output, their_output, errors, their_errors;
  HF_CHECK(open_pipe(output, their_output));
  HF_CHECK(open_pipe(errors, their_errors));
  const std::string pid_file = std::string(kExposedFolder) + "/state/first.pid";
  const Command command = runc_command(runc_, *container.bundle, namespace_of(*container.bundle, network_),
                                       {"run", "--bundle", kExposedFolder, "--pid-file", pid_file});
  std::unique_lock lock(mutex_);
  if (container.is_stopping) return 0;
  HF_TRY(const pid_t runtime, spawn(command, nothing.get(), their_output.get(), their_errors.get()));
  container.runtime = runtime;
  container.started_at = std::chrono::steady_clock::now();
  lock.unlock();
  close(their_output.release());
  close(their_errors.release());
  std::jthread checker;
  if (!container.bundle->spec.health.command.empty())
    checker = std::jthread([this, &container](const std::stop_token& stop) { check_health(container, stop); });
  else if (container.bundle->spec.is_task() && !container.bundle->spec.runs_once)
    checker = std::jthread([&](const std::stop_token& stop) { watch_for_service(container, runtime, stop); });
  relay_masked(output.get(), errors.get(), mask_,
               [&](std::string_view line) { events_.on_output(container.bundle->spec.name, line); });
  // runc holds the pipes until it exits. Its id is forgotten before it is reaped, so no other process gets a signal.
  lock.lock();
  container.runtime = 0;
  container.health = Health::starting;
  changed_.notify_all();
  lock.unlock();
  return wait_for_exit(runtime);
}

}  // namespace holdfast::workload
