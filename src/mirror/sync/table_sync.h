// Keeps one collection in step with its rows. It compares each row that it reads with the state, sends what differs,
// and queues removals and erasures.
#pragma once

#include "mirror/source/change_stream.h"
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

  /// Reads all rows. With `is_copy`, the stream has not vouched for the deletions that it finds, so they wait for
  /// confirmation. `check` gets the count of rows now and then, and runs once more before any counts as missing.
  using Check = std::function<Result<void>(std::int64_t rows, bool is_last)>;
  Result<void> scan(bool is_copy, const Check& check);
  /// Looks in a table of people for those whose ids are in doubt. It precedes the copy, in which rows reference them.
  Result<void> identify();
  /// True if the database has interrupted the last copy, and scan() will continue it.
  bool can_resume();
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
  Result<void> read(const Selection& selection, const OnSeen& on_seen);
  Result<void> scan_followed(const Check& check, std::int64_t& count);
  Result<void> scan_polled(const Check& check, std::int64_t& count);
  std::string layout() const;
  Result<void> read_rows(std::span<const std::string> ids, const ChangedRows* changed);
  Result<void> read_joined(std::size_t table, const ChangedRows& changed);
  Result<void> take(SourceRow& row);
  void remember_traces(const SourceRow& row);
  void queue_files(const SourceRow& row, const Stored& before, const Stored& after);
  std::optional<Rejection> take_person(SourceRow& row);
  std::optional<Rejection> admit_person(const std::string& id);
  Stored find(const std::string& id);
  bool save(const std::string& id, const Stored& before, Stored& after);
  void release(const std::string& id, const Stored& stored, Loss loss);
  void hold_erasure(const std::string& subject);
  void drop(const std::string& id);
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
  FailingRows failing_;  ///< as of the last poll, so that the next need not search for them
  Cause cause_ = Cause::change;
  // These spare a lookup for each row in the usual case:
  bool is_first_copy_ = false, has_retries_ = false, has_removals_ = false, reads_snapshot_ = false;
};

}  // namespace holdfast::mirror
