// One connection to both sides, under one agreement and one catalogue. Any error or change of those ends the session,
// and the next one starts from the state on disk, as after a crash.
#pragma once

#include "base/service_status.h"
#include "mirror/erasure/checks.h"
#include "mirror/erasure/erasures.h"
#include "mirror/erasure/inquiries.h"
#include "mirror/source/change_feed.h"
#include "mirror/status.h"
#include "mirror/sync/file_copies.h"

namespace holdfast::mirror {

/// What outlives the sessions.
struct Mirror {
  const Mapping& mapping;
  const std::string& folder;
  VaultClient& vault;
  const FileTransport& file_transport;
  const std::function<void(const std::string&)>& log;
  State state;
  Erasures erasures{state, vault, mapping};
  Checks checks{state, vault, mapping};
  FileCopies file_copies{state, mapping, file_transport};
  Health health{};
  Inquiries inquiries{state, mapping};
  std::set<std::string> logged{};
  std::string last_failure{};  ///< the slug of the error that ended a session, until another session catches up
  std::chrono::steady_clock::time_point failing_since{};  ///< when `last_failure` was last empty
  UnixMillis publish_due = 0;                             ///< a long list of withheld records is rewritten seldom
  std::string outage{};                                   ///< the problem that ended the last session
  WaitStatus waiting{};

  /// Writes the status, and logs what is new in it.
  Result<void> report();
};

/// True if a session has ended only so that the next one can see a change.
inline bool is_restart(const Error& error) { return error.slug == "mirror.restart"; }
inline std::unexpected<Error> restart(const std::string& why) {
  return fail(Code::unavailable, "mirror.restart", "", why + ", so the mirror reconnects");
}

class Session {
 public:
  /// `control` never has a transaction, so it sees the present while `reader` streams a table.
  Session(Mirror& mirror, Connection control, Connection reader, const Watchdog& watchdog)
      : mirror_(mirror),
        state_(mirror.state),
        control_(std::move(control)),
        reader_(std::move(reader)),
        watchdog_(watchdog) {}

  /// Checks both sides, and opens the stream (session_start.cc).
  Result<void> start();
  /// Copies what the stream cannot deliver, and follows it. Returns only with an error (session.cc).
  Result<void> follow();

 private:
  using Clock = std::chrono::steady_clock;

  Result<void> open_vault();
  Result<void> open_tables(bool is_strict);
  Result<RowSource> open_source(const CollectionMapping& mapped);
  Result<void> check_lost_columns(const RowSource& source);
  void add_warnings(const RowSource& source);
  void forget_unmapped();
  bool is_other_database() const;
  bool is_slot_lost() const;
  Result<void> check_continuity();
  Result<void> open_slot();
  Result<void> identify_people();
  void announce(std::string activity);
  Result<void> report_progress(const std::string& activity);

  // session_copy.cc
  Result<void> begin_repair();
  Result<void> list_vault(bool of_people);
  Result<void> plan_copies();
  Result<void> await_publication();
  Result<void> copy();
  Result<void> scan(TableSync& table);
  Result<std::int64_t> poll(TableSync& table, const TableSync::ScanHooks& hooks);
  Result<void> poll_tables();
  Result<void> keep_up(const std::string& activity);
  Result<void> copy_leaving_people();

  Result<void> follow_once();
  Result<void> apply(const Changes& changes);
  Result<bool> apply_batches(std::chrono::milliseconds patience);
  bool wait_for_backlog(bool is_within_transaction);
  Result<bool> settle(bool is_between_transactions);
  Result<void> check_catalogue();
  Result<Slot> check_source();
  void hurry_feed(bool is_asked);
  void check_hooks();
  Result<void> check_account();
  void check_retention();
  void check_rollback(const char* counter, std::int64_t at_server);
  Result<void> check_vault();
  Result<void> advance_checks();
  Result<void> check_everything(bool is_asked);
  Result<void> confirm_position();
  void note_people_known();
  Result<void> save_state(UnixMillis followed_at);
  Result<void> note_position();
  Result<void> read_requesters();
  Result<void> run_hooks();

  Mirror& mirror_;
  State& state_;
  Connection control_, reader_;
  const Watchdog& watchdog_;
  agreement::PlanPtr plan_;
  Catalogue catalogue_;
  Slot slot_;
  std::string system_;  ///< as the feed names the database
  std::deque<TableSync> tables_;
  Outbox outbox_{state_, mirror_.vault};
  std::vector<const CollectionMapping*> broken_;  ///< those that cannot be read
  std::string publication_hazard_;                ///< what keeps the publication from breaking the app's updates
  std::unique_ptr<ChangeFeed> feed_ =
      engine_of(control_).create_feed({mirror_.mapping, catalogue_, control_, reader_, watchdog_, state_});
  /// A poll is one statement, and the stream's rows are read meanwhile. The first poll opens these.
  std::unique_ptr<Connection> poller_;
  std::unique_ptr<Watchdog> poller_watchdog_;
  std::string
      new_members_;  ///< the publication's tables, while the stream cannot be trusted for those that have joined

  std::int64_t applied_ = 0;  ///< the position up to which the vault has everything
  /// The end of the source's log at each check. Reaching one makes the vault current at its time.
  std::deque<std::pair<std::int64_t, UnixMillis>> markers_;
  std::int64_t received_ = 0;
  std::int64_t partial_until_ = 0;  ///< an earlier session has applied part of a transaction that ends before this
  UnixMillis reached_at_ = 0;       ///< the time of the last marker that was reached
  UnixMillis streamed_at_ = 0;      ///< as Health::current_at, but it also advances during a copy or a poll
  UnixMillis polled_at_ = 0;
  UnixMillis requesters_read_at_ = 0;    ///< the state has the rows that people with earlier requests had then
  UnixMillis poll_rests_until_ = 0;      ///< before this, no erasure brings a long poll forward
  std::set<std::string> copied_people_;  ///< ahead of the running copy
  Clock::time_point next_listing_ = Clock::time_point::max();  ///< set if the vault has refused one
  bool is_settled_ = false, is_partial_ = false, is_poll_due_ = false;
  bool is_copying_ = false;
  const TableSync* polled_table_ = nullptr;  ///< whose statement is running
  bool knows_people_ = false;                ///< the stream has passed the copy of every table of people
  bool needs_copy_ = false;                  ///< the stream has delivered changes that cannot be read
  bool has_caught_up_ = false;
  Clock::time_point next_check_, next_hook_check_, next_account_, next_poll_, next_report_, next_round_;
};

}  // namespace holdfast::mirror
