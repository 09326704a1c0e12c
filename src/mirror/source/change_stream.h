// Receives the stream of changes on a thread of its own, which answers the server however slow the vault is.
#pragma once

#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>
#include <unordered_map>

#include "importer/postgres/pgoutput.h"
#include "mirror/source/watchdog.h"

namespace holdfast::mirror {

/// The ids of changed rows. True if the last change deleted the row.
using ChangedRows = std::unordered_map<std::string, bool>;

/// By table.
using StreamedColumns = std::map<std::uint32_t, std::vector<Column>>;

/// An update that has changed a row's id.
struct Renaming {
  std::uint32_t table = 0;
  std::string before, after;
};

/// Which rows have changed. Their values are read from the tables.
struct Changes {
  std::map<std::uint32_t, ChangedRows> rows;  ///< by table
  /// The StreamedColumns of each row that was inserted or updated.
  std::map<std::uint32_t, std::vector<importer::postgres::Row>> versions;
  const StreamedColumns* columns = nullptr;  ///< the stream owns them
  std::vector<Renaming> renamed;
  std::set<std::uint32_t> truncated;
  std::set<std::uint32_t> unreadable;  ///< tables whose changes came with another key than the catalogue has now
  std::vector<std::uint32_t> transactions;
  std::size_t events = 0;
  bool is_partial = false;    ///< the last transaction continues in the next batch
  std::int64_t position = 0;  ///< may be confirmed once these are stored; 0 if there is none
};

class ChangeStream {
 public:
  /// `replication` has run START_REPLICATION. The catalogue and the watchdog must outlive this.
  ChangeStream(Connection replication, const Catalogue& catalogue, const Watchdog& watchdog, StreamedColumns streamed);

  /// Returns what has arrived, which may be nothing after `patience`. Errors: of Connection; corrupt "mirror.stream".
  Result<Changes> take(std::chrono::milliseconds patience);
  /// True if take() would return a large batch that hides no end of a transaction from the erasures.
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
  Connection connection_;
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
