// Receives the stream of changes on a thread of its own, which answers the server however slow the vault is.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "importer/postgres/pgoutput.h"
#include "mirror/source/change_feed.h"

namespace holdfast::mirror {

class ChangeStream {
 public:
  /// `replication` has run START_REPLICATION. The catalogue and the watchdog must outlive this.
  ChangeStream(importer::postgres::Connection replication, const Catalogue& catalogue, const Watchdog& watchdog,
               StreamedColumns streamed);

  // These are as in ChangeFeed.
  Result<Changes> take(std::chrono::milliseconds patience);
  bool has_backlog(bool is_within_transaction);
  void confirm(std::int64_t position) { confirmed_ = position; }

 private:
  Result<void> receive(const std::stop_token& stop);
  Result<void> report_if_due();
  void add_relation();
  void add_change();
  void add_version();
  Result<void> hand_over(const std::stop_token& stop);

  // The thread's own:
  importer::postgres::Connection connection_;
  const Watchdog& watchdog_;
  std::map<std::uint32_t, const Table*> tables_;
  std::map<std::uint32_t, std::vector<std::size_t>> key_columns_, streamed_places_;
  const StreamedColumns streamed_;
  importer::postgres::ReplicationMessage message_;
  Changes open_;  ///< of the transaction that is arriving
  std::chrono::steady_clock::time_point next_report_;

  std::atomic<std::int64_t> confirmed_ = 0;
  std::mutex mutex_;  ///< guards ready_ and outcome_
  std::condition_variable changed_;
  Changes ready_;
  Result<void> outcome_;
  std::jthread thread_;
};

/// A commit is streamed before queries can see it, for long if it waits for a synchronous standby.
Result<bool> are_visible(Connection& source, const std::vector<std::uint32_t>& transactions);

}  // namespace holdfast::mirror
