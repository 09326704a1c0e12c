// Tells a session which rows have changed, and up to which position it knows all changes.
#pragma once

#include <deque>
#include <set>
#include <unordered_map>

#include "mirror/source/watchdog.h"

namespace holdfast::mirror {

class RowSource;
class State;
class TableSync;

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
  std::map<std::uint32_t, std::vector<Row>> versions;
  const StreamedColumns* columns = nullptr;  ///< the stream owns them
  std::vector<Renaming> renamed;
  std::set<std::uint32_t> truncated;
  std::set<std::uint32_t> unreadable;  ///< tables whose changes came with another key than the catalogue has now
  std::vector<std::uint32_t> transactions;
  std::size_t events = 0;
  bool is_partial = false;  ///< the last transaction continues in the next batch
  /// A row that is gone was deleted only if its table is still the same one.
  bool needs_identity_check = false;
  std::int64_t position = 0;  ///< may be confirmed once these are stored; 0 if there is none
};

/// What keeps the feed's position: PostgreSQL's replication slot, or the checksums of a poll.
struct Slot {
  bool exists = false;
  bool is_usable = false;  ///< it can still tell all changes since `confirmed`
  std::int64_t confirmed = 0, retained_bytes = 0;
  // Of the server:
  std::int64_t end_of_log = 0;  ///< this position has every change that is committed now
  std::string started, publication;
  bool limits_log = false;  ///< max_slot_wal_keep_size is set
};

/// These outlive the feed. The session reads the catalogue again after publish().
struct FeedSetup {
  const Mapping& mapping;
  const Catalogue& catalogue;
  Connection& control;
  Connection& reader;
  const Watchdog& watchdog;  ///< of the reader
  State& state;
};

/// Only the session's thread uses it.
class ChangeFeed {
 public:
  virtual ~ChangeFeed() = default;

  // ---- The start, in this order
  /// It changes nothing. Errors: invalid "mirror.prerequisites", which lists what an administrator must do.
  virtual Result<void> check_prerequisites(bool is_first_run) = 0;
  virtual Result<Slot> read_slot() = 0;
  /// Has the database report the changes of the mapped tables. Errors: as check_prerequisites.
  virtual Result<void> publish() { return {}; }
  virtual Result<std::vector<std::string>> find_warnings() = 0;
  virtual void prepare(RowSource& /*source*/) {}
  /// A text that differs for another database.
  virtual Result<std::string> identify() = 0;
  struct Words {
    std::string_view loss, reset;  ///< why a slot is unusable, and what reset() does
  };
  virtual Words words() const = 0;
  /// Gives up the position. Later reads see whatever the feed does not deliver. Errors: conflict "mirror.running".
  virtual Result<void> reset() = 0;
  virtual Result<void> start(const std::deque<TableSync>& tables) = 0;
  /// Returns once a new feed can be trusted for the tables that publish() has added.
  virtual Result<void> await_publication(const std::function<Result<void>(bool confirms)>& /*follow*/) { return {}; }

  // ---- Following
  /// Returns what has arrived, which may be nothing after `patience`. Errors: of Connection; corrupt "mirror.stream".
  virtual Result<Changes> take(std::chrono::milliseconds patience) = 0;
  /// True if take() would return a large batch that hides no end of a transaction from the erasures.
  virtual bool has_backlog(bool /*is_within_transaction*/) { return false; }
  /// False while queries cannot see these changes yet.
  virtual Result<bool> are_visible(const Changes& /*changes*/) { return true; }
  /// Call it when the tables have applied them.
  virtual Result<void> finish(const Changes& changes) = 0;
  virtual void confirm(std::int64_t /*position*/) {}

  // ---- A feed that polls
  /// How long its position usually takes to advance; 0 for a stream.
  virtual std::chrono::milliseconds interval() const { return {}; }
  virtual bool is_in_poll() const { return false; }
  /// Somebody waits for this position.
  virtual void hurry(std::int64_t /*position*/) {}
};

}  // namespace holdfast::mirror
