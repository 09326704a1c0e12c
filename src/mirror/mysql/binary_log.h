// Learns changed keys from the binary log, on a thread of its own. It only shortens the wait: the log lacks cascades,
// and a poll finds whatever this misses. It therefore keeps no position, and begins at the log's present end.
#pragma once

#include <mutex>
#include <thread>

#include "importer/mysql/binlog_events.h"
#include "mirror/source/change_feed.h"

namespace holdfast::mirror::mysql {

class BinaryLog {
 public:
  /// Errors: those of Connection, if the user may not read the log.
  static Result<std::unique_ptr<BinaryLog>> open(const Mapping& mapping, const Catalogue& catalogue);

  /// The changes of whole transactions.
  Changes take();
  /// True if it has skipped a change since the last call.
  bool take_gap() { return has_gap_.exchange(false); }
  bool has_ended() const { return has_ended_; }

 private:
  explicit BinaryLog(Connection connection) : connection_(std::move(connection)) {}
  void receive(importer::mysql::BinlogReader reader, const std::stop_token& stop);
  void commit(std::span<const importer::mysql::RowChange> changes);

  Connection connection_;  ///< only the thread uses it
  std::atomic<bool> has_gap_ = false, has_ended_ = false;
  std::mutex mutex_;  ///< guards committed_
  Changes committed_;
  Changes waiting_;  ///< only the caller uses this and waits_until_
  std::chrono::steady_clock::time_point waits_until_;
  std::jthread thread_;
};

}  // namespace holdfast::mirror::mysql
