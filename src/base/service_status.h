// The line `Status:` of `systemctl status`. Every user of the machine can read it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast {

/// True if systemd listens for this process's status. A start then waits where it would fail in a terminal.
bool has_service_manager();
/// Replaces the whole line. It stays after the process has ended, until the unit's next start.
void send_service_status(std::string_view text);

/// "waiting for disk space: …". `otherwise` names what is awaited if the error does not tell.
std::string describe_wait(const Error& error, std::string_view otherwise);

/// One thing that the process may wait for. The line shows all of them, oldest first. Thread-safe.
class WaitStatus {
 public:
  WaitStatus() = default;
  WaitStatus(const WaitStatus&) = delete;
  WaitStatus& operator=(const WaitStatus&) = delete;
  ~WaitStatus() { clear(); }

  /// Returns true if this is a change, which the caller logs. An empty text ends the wait.
  bool set(const std::string& text) { return replace(text, text); }
  /// Shows describe_wait(). Only another code is a change, because a message may name a time or a temporary file.
  bool set(const Error& error, std::string_view otherwise) {
    return replace(error.slug, describe_wait(error, otherwise));
  }
  bool clear() { return replace({}, {}); }

 private:
  bool replace(std::string_view cause, const std::string& text);

  std::string cause_, text_;  ///< under the mutex of the process's list of waits
};

}  // namespace holdfast
