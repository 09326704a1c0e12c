// Keeps one collection in step with its rows. It compares each row that it reads with the state, sends what differs,
// and queues removals and erasures.
#pragma once

#include "mirror/source/change_feed.h"
#include "mirror/sync/former_rows.h"
#include "mirror/sync/outbox.h"

namespace holdfast::mirror {

class TableSync {
 public:
  TableSync(State& state, VaultClient& vault, Outbox& outbox, Connection& reader, RowSource source)
      : state_(state),
        vault_(vault),
        outbox_(outbox),
        reader_(reader),
        source_(std::move(source)),
        format_(state.hash(source_.format())) {}

  const RowSource& source() const { return source_; }

  struct ScanHooks {
    /// It may finish the outbox, and then use this table in any other way.
    std::function<Result<void>(std::int64_t rows)> on_progress;
    /// Runs before a row counts as missing. A table that was rewritten looks empty to a statement that waited for it.
    std::function<Result<void>()> check_table;
  };
  /// Reads all rows of a polled source, and returns their number. It occupies `connection` throughout. If a copy is
  /// due, the deletions that it finds wait for confirmation.
  Result<std::int64_t> poll(Connection& connection, const ScanHooks& hooks);
  /// True while the state may lack rows, or have old ones.
  bool is_copy_due() const { return is_copy_due_; }
  void note_copy_due() { is_copy_due_ = true; }
  /// Copies these people's rows out of turn, because their erasure needs to know them and their files.
  Result<void> copy_people(std::span<const std::string> subjects);
  /// Looks in a table of people for those whose ids are in doubt. It precedes the copy, in which rows reference them.
  Result<void> identify();
  /// Records that the stream now tells all changes.
  void note_copied();
  /// If only partitions were added since the last copy, it queues their rows and returns true.
  Result<bool> adopt_new_partitions();
  /// Forgets how the rows were named, before a copy that names them otherwise.
  void forget_rows();
  /// Only this leaves rows in flight. The outbox must finish before any other method is called.
  Result<void> apply(const Changes& changes);
  /// Reads the rows that are due. Returns true if there were any.
  Result<bool> retry();
  /// Reads these people from a table of people. A person who still has a row becomes live again.
  Result<void> look_for(std::span<const std::string> subjects);
  /// Sends the removals that wait for nothing. Returns true if there were any.
  Result<bool> send_removals();

 private:
  friend class TableCopy;

  enum class Cause : std::uint8_t {
    change,
    retry,
    poll,
    copy,      ///< the stream may have a gap
    new_copy,  ///< the table or its mapping has changed too
  };
  /// What became of a row that no longer has its record.
  enum class Loss : std::uint8_t { missing, excluded, renamed };
  struct Stored {
    bool exists = false, has_record = false;
    RecordName record;
    std::int64_t hash = 0;
  };
  /// Returns false if it has had this row before.
  using OnSeen = std::function<Result<bool>(const std::string& id)>;

  void begin(Cause cause);
  Cause copy_cause() const;
  /// In a copy, the rows stay in the outbox. The default connection is reader_.
  Result<void> read(const Selection& selection, const OnSeen& on_seen, Connection* connection = nullptr);
  Result<void> read_polled(Connection& connection, const ScanHooks& hooks, std::int64_t& count);
  std::string layout() const;
  std::int64_t rules() const;
  Result<void> read_rows(std::span<const std::string> ids, const ChangedRows* changed);
  Result<void> read_joined(std::size_t table, std::span<const std::string> ids);
  Result<void> take(SourceRow& row);
  void note_checksum(const SourceRow& row, bool keeps_id);
  bool reject_if_too_long(const SourceRow& row, std::int64_t attempts);
  bool is_withheld(SourceRow& row, const Stored& before);
  std::int64_t hash_of(const std::string& line) const { return (state_.hash(line) ^ format_) | 1; }
  void remember_traces(const SourceRow& row);
  /// Returns true if it has noted a missing file in `line`.
  bool queue_files(const SourceRow& row, const Stored& before, const Stored& after, std::string& line);
  std::optional<Rejection> take_person(SourceRow& row);
  std::optional<Rejection> admit_person(const std::string& id);
  Stored find(const std::string& id);
  bool save(const std::string& id, const Stored& before, Stored& after);
  void release(const std::string& id, const Stored& stored, Loss loss);
  void drop(const std::string& id);
  /// For a row that a read by its key has not found.
  void drop_missing(const std::string& id);
  void drop_unseen();
  void vouch_for(const std::string& id);
  std::int64_t take_attempts(const std::string& id);
  void read_later(const std::string& id);

  State& state_;
  VaultClient& vault_;
  Outbox& outbox_;
  Connection& reader_;
  RowSource source_;
  std::int64_t format_;
  FormerRows former_{state_, source_};
  bool is_intermediate_ = is_intermediate(source_.mapping(), *source_.tables().front());
  FailingRows failing_;  ///< as of the last poll, so that the next need not search for them
  Cause cause_ = Cause::change;
  bool is_copy_due_ = false;
  bool has_new_rules_ = false;  ///< a copy is reading, and rules() has changed since the last one
  // These spare a lookup for each row in the usual case:
  bool has_retries_ = false, has_removals_ = false, reads_snapshot_ = false;
};

}  // namespace holdfast::mirror
