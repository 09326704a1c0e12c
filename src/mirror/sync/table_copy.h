// Compares a replicated table with the state, in short ranges between which the session follows the stream. Each range
// reads the table's present rows, so it cannot overwrite a newer change. The cursor is stored with the rows.
#pragma once

#include "mirror/sync/table_sync.h"

namespace holdfast::mirror {

class TableCopy {
 public:
  explicit TableCopy(TableSync& table);

  /// True if a copy has begun, and nothing has demanded a new one since.
  bool can_resume() const;
  /// Puts the cursor at the start.
  void restart();
  /// Copies the rest. Returns the number of rows that it has read.
  Result<std::int64_t> run(const TableSync::ScanHooks& hooks);
  /// Copies these rows out of turn, unless the copy has passed them. A change would otherwise vouch for what a wrong
  /// mapping or an old dump has done to its row.
  Result<void> run_ahead(std::span<const std::string> ids);

 private:
  enum class Phase : char {
    sweep = 's',      ///< looks for the state's rows in the table
    by_key = 'k',     ///< reads the table in the order of its key
    listing = 'l',    ///< or else queues its ids by person,
    by_person = 'p',  ///< and reads the queued rows
    done = 'd',
  };

  void enter(Phase phase);
  void save_cursor();
  bool should_group() const;
  Result<void> read_range(const TableSync::ScanHooks& hooks);
  Result<void> drop_absent(std::vector<std::string> ids, const TableSync::ScanHooks& hooks);
  Result<void> drop_distrusted(const TableSync::ScanHooks& hooks);
  Result<void> sweep(const TableSync::ScanHooks& hooks);
  Result<void> read_by_key();
  Result<void> list();
  void take_batch();
  Result<void> read_by_person();

  TableSync& table_;
  State& state_;
  const RowSource& source_;
  Phase phase_ = Phase::sweep;
  std::optional<std::string> last_;  ///< the last row of this phase that is done
  std::size_t range_rows_;           ///< follows the time that a range takes
  std::int64_t rows_read_ = 0;

  std::vector<std::string> group_bounds_;  ///< people's ids, in order
  std::vector<std::string> batch_;         ///< the queued rows that are being read, with the next one last
  std::vector<std::int64_t> batch_entries_;
};

}  // namespace holdfast::mirror
