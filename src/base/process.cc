#include "base/process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/plain.h"

namespace holdfast::workload {
namespace {

constexpr std::array<std::string_view, 6> kProgramFolders{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                                          "/usr/bin",        "/sbin",          "/bin"};
constexpr int kSetupFailed = 126;
constexpr off_t kOutputShownBytes = 1000;

struct ChildSetup {
  const Command& command;
  char* const* words;
  int input, output, errors, parent;
};

/// The C library's wrappers would wait for the parent's other threads, which the child does not have.
bool drop_privileges(uid_t user) {
  return syscall(SYS_setgroups, 0, nullptr) == 0 && syscall(SYS_setresgid, user, user, user) == 0 &&
         syscall(SYS_setresuid, user, user, user) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

/// The parent has other threads, so only async-signal-safe calls are made here. The program runs only if every step
/// succeeded: a container must never start outside its network namespace.
[[noreturn]] void become_program(const ChildSetup& setup) {
  pollfd parent_ended{setup.parent, POLLIN, 0};
  sigset_t no_signals;
  sigemptyset(&no_signals);
  bool is_ready = setsid() >= 0 && dup2(setup.input, STDIN_FILENO) >= 0 && dup2(setup.output, STDOUT_FILENO) >= 0 &&
                  dup2(setup.errors, STDERR_FILENO) >= 0 && signal(SIGPIPE, SIG_DFL) != SIG_ERR &&
                  sigprocmask(SIG_SETMASK, &no_signals, nullptr) == 0;
  if (setup.command.network >= 0) is_ready = is_ready && setns(setup.command.network, CLONE_NEWNET) == 0;
  if (setup.command.is_isolated) {
    is_ready = is_ready && mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
               mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) == 0;
    const std::string& exposed = setup.command.exposed;
    is_ready = is_ready &&
               (exposed.empty() || mount(exposed.c_str(), kExposedFolder, nullptr, MS_BIND | MS_REC, nullptr) == 0);
    constexpr unsigned long kInert = MS_BIND | MS_REMOUNT | MS_NOSYMFOLLOW | MS_NODEV | MS_NOSUID | MS_NOEXEC;
    if (setup.command.distrusts_exposed) {
      mount_attr read_only{MOUNT_ATTR_RDONLY, 0, 0, 0}, writable{0, MOUNT_ATTR_RDONLY, 0, 0};
      is_ready = is_ready && mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof read_only) == 0 &&
                 mount_setattr(AT_FDCWD, kExposedFolder, AT_RECURSIVE, &writable, sizeof writable) == 0 &&
                 mount(nullptr, kExposedFolder, nullptr, kInert, nullptr) == 0;
    }
  }
  // Root that acts as another user must not hand its real id on.
  if (const uid_t own = geteuid(); own != 0 && getuid() == 0) {
    const gid_t group = getegid();
    is_ready =
        is_ready && syscall(SYS_setresgid, group, group, group) == 0 && syscall(SYS_setresuid, own, own, own) == 0;
  }
  if (setup.command.user != 0) is_ready = is_ready && drop_privileges(setup.command.user);
  // This comes last, because a change of user clears the signal.
  is_ready = is_ready && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && poll(&parent_ended, 1, 0) == 0;
  if (is_ready && close_range(STDERR_FILENO + 1, ~0U, 0) == 0) {
    const std::array<const char*, 3> environment{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", nullptr};
    execve(setup.words[0], setup.words,
           setup.command.inherits_environment ? environ : const_cast<char* const*>(environment.data()));
  }
  constexpr std::string_view kMessage = "holdfast: the program could not be started in its namespaces\n";
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, kMessage.data(), kMessage.size());
  _exit(kSetupFailed);
}

}  // namespace

std::string end_of_output(int file) {
  const off_t size = lseek(file, 0, SEEK_END);
  std::string out(static_cast<std::size_t>(std::clamp<off_t>(size, 0, kOutputShownBytes)), '\0');
  if (pread(file, out.data(), out.size(), size - std::ssize(out)) < 0) return "";
  while (out.ends_with('\n')) out.pop_back();
  std::ranges::replace(out, '\n', ' ');
  return to_plain(out);
}

std::unexpected<Error> system_failure(const std::string& action) {
  const std::string reason = std::strerror(errno);
  return fail(Code::unavailable, "workload.system", "", "cannot " + action + ": " + reason);
}

Result<std::string> find_program(std::string_view name, std::string_view package) {
  for (const std::string_view folder : kProgramFolders) {
    std::string path = fmt::format("{}/{}", folder, name);
    if (access(path.c_str(), X_OK) == 0) return path;
  }
  return fail(Code::unavailable, "workload.tool.missing", std::string(name),
              fmt::format("this program is not installed; run 'apt install {}'", package));
}

Result<pid_t> spawn(const Command& command, int input, int output, int errors) {
  std::vector<char*> words;
  words.reserve(command.words.size() + 1);
  for (const std::string& word : command.words) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  // In a new PID namespace getppid() is 0, so the child uses this to see whether its parent has died already.
  const Descriptor parent(static_cast<int>(syscall(SYS_pidfd_open, getpid(), 0)));
  if (!parent) return system_failure("open a process descriptor");
  const long flags = SIGCHLD | (command.is_isolated ? CLONE_NEWPID | CLONE_NEWNS : 0);
  const auto child = static_cast<pid_t>(syscall(SYS_clone, flags, nullptr, nullptr, nullptr, nullptr));
  if (child < 0) return system_failure("start " + command.words.front());
  if (child == 0) become_program({command, words.data(), input, output, errors < 0 ? output : errors, parent.get()});
  return child;
}

int wait_for_exit(pid_t child) {
  int status = 0;
  while (waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return kSetupFailed;
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

Result<void> write_all(int descriptor, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return system_failure("write a file");
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
  }
  return {};
}

namespace {

/// Returns the file in memory that has the program's output, or with `standard_output` only its errors.
Result<Descriptor> run_for_output(const Command& command, const std::function<Result<void>(const ByteSink&)>& feed,
                                  int standard_output = -1) {
  // The input is a socket, because only send() can suppress SIGPIPE.
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return system_failure("open a socket");
  Descriptor theirs(ends[0]), ours(ends[1]);
  Descriptor output(memfd_create("output", MFD_CLOEXEC));
  if (!output) return system_failure("open a file in memory");
  HF_TRY(const pid_t child,
         spawn(command, theirs.get(), standard_output < 0 ? output.get() : standard_output, output.get()));
  close(theirs.release());
  // If the program stops reading, its exit code says whether that is a failure.
  const ByteSink sink = [&ours](ByteView bytes) -> Result<void> {
    while (!bytes.empty()) {
      const ssize_t sent = send(ours.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno != EINTR) break;
      bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
    }
    return {};
  };
  const Result<void> fed = feed ? feed(sink) : Result<void>();
  close(ours.release());
  const int code = wait_for_exit(child);
  HF_CHECK(fed);
  if (code == 0) return output;
  return fail(Code::unavailable, "workload.tool.failed", command.words.front(),
              fmt::format("exit code {}: {}", code, end_of_output(output.get())));
}

}  // namespace

Result<void> run_command(const Command& command, const std::function<Result<void>(const ByteSink&)>& feed) {
  HF_CHECK(run_for_output(command, feed));
  return {};
}

Result<void> for_each_output_line(const Command& command, const std::function<Result<void>(const std::string&)>& take) {
  HF_TRY(const Descriptor output, run_for_output(command, {}));
  std::ifstream lines("/proc/thread-self/fd/" + std::to_string(output.get()));
  if (!lines) return system_failure("read the output of " + command.words.front());
  for (std::string line; std::getline(lines, line);) HF_CHECK(take(line));
  return {};
}

Result<std::string> read_output(const Command& command, ByteView input) {
  const Descriptor output(memfd_create("output", MFD_CLOEXEC));
  if (!output) return system_failure("open a file in memory");
  const auto feed = [input](const ByteSink& sink) { return sink(input); };
  HF_CHECK(run_for_output(command, feed, output.get()));
  std::string out(static_cast<std::size_t>(std::max<off_t>(lseek(output.get(), 0, SEEK_END), 0)), '\0');
  if (pread(output.get(), out.data(), out.size(), 0) == std::ssize(out)) return out;
  return system_failure("read the output of " + command.words.front());
}

Result<TemporaryFolder> TemporaryFolder::create(const std::string& parent) {
  std::string path = parent + "/holdfast-XXXXXX";
  if (!mkdtemp(path.data())) return system_failure("create a folder in " + parent);
  return TemporaryFolder(std::move(path));
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
}

Result<void> make_folder(const std::string& path, unsigned mode) {
  std::error_code failed;
  std::filesystem::create_directories(path, failed);
  if (failed) errno = failed.value();
  if (failed || chmod(path.c_str(), mode) != 0) return system_failure("create the folder " + path);
  return {};
}

}  // namespace holdfast::workload
