#pragma once

#include <atomic>
#include <list>
#include <mutex>
#include <thread>

#include "workload/runtime.h"

namespace holdfast::workload {

/// Runs the trustee's commands, each on a thread of its own, and only once the log has its commitment.
class ExecServer {
 public:
  /// It borrows its arguments.
  ExecServer(const Launch& launch, const Runtime& runtime, Control& control, Descriptor listener);
  ExecServer(const ExecServer&) = delete;
  ExecServer& operator=(const ExecServer&) = delete;
  /// Kills the commands, and waits for that.
  ~ExecServer();

  /// A handover kills and refuses commands, because its last snapshot would miss what they write. It does not block.
  void set_handing_over(bool is_handing_over);

 private:
  struct Session {
    Descriptor socket;
    std::atomic<bool> has_ended = false;
    std::jthread thread;
  };
  void accept_callers(const std::stop_token& stop);
  void disconnect_all();
  Result<void> check_container(const std::string& name, bool is_decision) const;
  Result<void> serve(int socket) const;

  const Launch& launch_;
  const Runtime& runtime_;
  Control& control_;
  Descriptor listener_;
  std::atomic<bool> is_handing_over_ = false;
  std::mutex mutex_;  ///< guards sessions_
  std::list<Session> sessions_;
  std::jthread acceptor_;
};

}  // namespace holdfast::workload
