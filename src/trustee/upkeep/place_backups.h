#pragma once

#include <chrono>
#include <thread>

#include "trustee/place/writer.h"
#include "trustee/upkeep/backups.h"

namespace holdfast::trustee {

/// Keeps the backup place current. One thread takes backups, and another sends the log, which must not wait for those.
class Backups::Place {
 public:
  explicit Place(Backups& owner);

  /// Takes a backup after the one that is running. Returns JSON (`backup` in docs/openapi.yaml).
  Result<std::string> take(const std::function<bool()>& is_stopping);
  /// Has the thread take one soon.
  void request() { is_requested_ = true; }
  void join() { taker_ = {}, follower_ = {}; }

 private:
  using Steady = std::chrono::steady_clock;

  /// An error while nothing may be written to the place.
  Result<void> require_ready() const;
  Result<place::Writer> open(const std::function<bool()>& is_stopping) const;
  Result<place::Sent> send_backup(const std::function<bool()>& is_stopping);
  /// Reads the entries since `seen`. Returns true if one of them must go at once.
  bool watch_entries(std::uint64_t& seen);
  void note_outcome(std::string backups::State::*failure, const Result<void>& outcome);
  void take_until_stopped(const std::stop_token& stop);
  void follow_until_stopped(const std::stop_token& stop);

  Backups& owner_;
  Trustee::Impl& self_;
  std::timed_mutex taking_;                     ///< held during a backup
  std::atomic<Steady::time_point> due_{};       ///< the next backup; at first, at once
  std::atomic<Steady::time_point> retry_at_{};  ///< no backup before this, even on request
  std::chrono::seconds pause_{};                ///< after the last failure; guarded by taking_
  std::atomic<bool> is_requested_ = false;
  std::atomic<std::uint64_t> entries_there_ = 0;  ///< as the last listing or backup showed; 0: the log must not be sent
  std::jthread taker_, follower_;
};

}  // namespace holdfast::trustee
