#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::dev {

/// This program once more, with a command line of its own. It ends with the process that started it, and with this
/// object.
class OwnProcess {
 public:
  /// What it writes to; -1: to where this process does.
  struct Streams {
    int output = -1, errors = -1;
  };
  /// Call it on a thread that stays: it ends with that one. `apart`: Ctrl-C on the terminal is not for it.
  /// Errors: unavailable "cli.process".
  static Result<OwnProcess> start(const std::vector<std::string>& arguments, const Streams& streams, bool apart);

  OwnProcess(OwnProcess&& from) noexcept;
  OwnProcess& operator=(OwnProcess&&) = delete;
  /// Ends it with SIGTERM, and waits.
  ~OwnProcess();

  /// Can be polled: readable once it has ended.
  int pidfd() const { return pidfd_; }
  void signal(int number) const;
  /// Until it has ended. Answers its exit code, or 128 and the signal.
  int wait();

 private:
  OwnProcess() = default;
  int pidfd_ = -1, exit_code_ = 0;
};

}  // namespace holdfast::dev
