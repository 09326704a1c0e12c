// Connects the monitor, the schedule, the state's folder and the channels.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <vector>

#include "audit/verify/monitor.h"
#include "audit/watch/channel.h"
#include "audit/watch/schedule.h"
#include "base/descriptor.h"

namespace holdfast::watch {

struct Options {
  verify::Options log;
  std::string folder, metrics_file;
  Timing timing;
  std::vector<Channel> channels;               ///< with distinct names
  std::function<void(const Error&)> warn;      ///< for failures that are tried again; called from any thread
  std::optional<https_check::Access> https{};  ///< set: HTTPS ports are checked too
};

/// The process may be killed at any moment. At worst, a message is then sent twice.
class Watcher {
 public:
  /// Borrows `clock`. Errors: unavailable "watch.state.locked"; invalid "watch.state.corrupt"; those of files.
  static Result<std::unique_ptr<Watcher>> open(Options options, const Clock& clock);

  /// Does one round, and sends all that waits. Errors: the first failure; corrupt "watch.log.unverified".
  Result<void> run_once();
  /// Does rounds until `stop`. Each channel sends on its own thread, so a log or a channel that hangs delays no other.
  void run(std::chrono::milliseconds interval, const std::stop_token& stop);

 private:
  Watcher(Options options, const Clock& clock, Descriptor lock, State state);

  Result<void> do_round();
  Result<void> check_ports(const ledger::Ledger& ledger);
  Result<void> check_renewals(const agreement::Plan& plan);
  /// The body of a response from the server's API; nothing without a certificate, or after a failure.
  std::optional<std::string> ask_server(const std::string& path);
  /// True if the public log should be read instead, because only its private parts keep failing.
  bool gives_up_private_parts(const Error& error);
  Assessment assess(const ledger::Ledger& ledger, UnixMillis previous_entry_at, bool is_reachable);
  Result<std::string> keep_proof(const verify::Round& round) const;
  Result<void> deliver(const Channel& channel, bool flushes);
  /// These two need `mutex_`.
  Result<void> save() const;
  Result<void> write_metrics() const;

  const Options options_;
  const Clock& clock_;
  const Descriptor lock_;
  // Only the thread that does the rounds uses these.
  verify::Monitor monitor_, public_monitor_;
  std::chrono::steady_clock::time_point private_retry_at_;
  fetch::HttpClient server_;
  PortChecks port_checks_;
  unsigned renewal_rounds_ = 0;
  std::uint32_t reminders_checked_for_ = 0;  ///< a version of the agreement

  std::mutex mutex_;  ///< guards the rest
  State state_;
  Schedule schedule_;
  UnixMillis round_started_ = 0;  ///< 0 between rounds
  double round_seconds_ = 0;      ///< 0 until the first round has ended
};

}  // namespace holdfast::watch
