#include "dev/own_process.h"

#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

namespace holdfast::dev {
namespace {

/// In the child, where only calls may be made that are safe in a signal handler (signal-safety(7)).
[[noreturn]] void become(char* const* arguments, const OwnProcess::Streams& streams, bool apart, pid_t parent) {
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if (apart) ::setpgid(0, 0);
  if (streams.output >= 0) ::dup2(streams.output, STDOUT_FILENO);
  if (streams.errors >= 0) ::dup2(streams.errors, STDERR_FILENO);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() == parent) ::execv("/proc/self/exe", arguments);
  ::_exit(127);
}

}  // namespace

Result<OwnProcess> OwnProcess::start(const std::vector<std::string>& arguments, const Streams& streams, bool apart) {
  std::vector<std::string> words{"holdfast"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  OwnProcess out;
  const pid_t parent = ::getpid(), child = ::fork();
  if (child == 0) become(pointers.data(), streams, apart, parent);
  if (child > 0) out.pidfd_ = static_cast<int>(::syscall(SYS_pidfd_open, child, 0));
  if (out.pidfd_ >= 0) return out;
  const int why = errno;
  if (child > 0) ::kill(child, SIGKILL), ::waitpid(child, nullptr, 0);
  return fail(Code::unavailable, "cli.process", arguments.front(),
              std::string("cannot start a child process: ") + std::strerror(why));
}

OwnProcess::OwnProcess(OwnProcess&& from) noexcept
    : pidfd_(std::exchange(from.pidfd_, -1)), exit_code_(from.exit_code_) {}

OwnProcess::~OwnProcess() {
  if (pidfd_ < 0) return;
  signal(SIGTERM);
  wait();
}

void OwnProcess::signal(int number) const {
  if (pidfd_ >= 0) ::syscall(SYS_pidfd_send_signal, pidfd_, number, nullptr, 0);
}

int OwnProcess::wait() {
  if (pidfd_ < 0) return exit_code_;
  siginfo_t how{};
  while (::waitid(P_PIDFD, static_cast<id_t>(pidfd_), &how, WEXITED) != 0 && errno == EINTR) {
  }
  ::close(std::exchange(pidfd_, -1));
  exit_code_ = how.si_code == CLD_EXITED ? how.si_status : 128 + how.si_status;
  return exit_code_;
}

}  // namespace holdfast::dev
