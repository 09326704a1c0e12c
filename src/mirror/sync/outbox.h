// Sends rows to the vault, in order. One chunk travels while the next is read.
#pragma once

#include <chrono>
#include <future>

#include "mirror/source/row_source.h"
#include "mirror/state/state.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

struct OutgoingRow {
  std::string id;
  RecordName record;
  std::string line;                     ///< as RowSource::convert makes it
  std::vector<std::string> referenced;  ///< people's ids
  std::int64_t attempts = 0;            ///< that have failed
  bool has_pseudonym = false;
};

/// Nothing else may use the client between add() and finish(). The sources must outlive this.
class Outbox {
 public:
  Outbox(State& state, VaultClient& vault) : state_(state), vault_(vault) {}

  /// Until the next flush() or finish(), all rows must have the same source, and none may be added twice.
  Result<void> add(const RowSource& source, OutgoingRow row);
  /// Sends the added rows. The last chunk may still be in flight afterwards.
  Result<void> flush();
  /// Waits for the response. Returns true if it has not arrived after `patience`.
  bool is_busy_after(std::chrono::milliseconds patience) const;
  /// Afterwards, each row is either stored or listed as rejected.
  Result<void> finish();
  /// How many rows like the last ones fit into a chunk, with room to spare.
  std::size_t rows_per_chunk() const;

 private:
  Result<void> send();
  Result<void> settle();
  Result<void> clear_obstacles(const Rejections& rejections);
  std::string to_csv(const std::vector<OutgoingRow>& rows);
  void append_subject(std::string& csv, const std::string& id);

  State& state_;
  VaultClient& vault_;
  const RowSource *open_source_ = nullptr, *sent_source_ = nullptr;
  std::vector<OutgoingRow> open_, sent_;
  std::size_t bytes_ = 0;      ///< of open_
  std::size_t row_bytes_ = 1;  ///< the mean of the last chunk
  std::future<Result<Rejections>> response_;
};

/// Lists a row as rejected, and has it read again: at once the first time, and then up to five minutes apart.
void reject_row(State& state, std::int64_t collection, std::string_view id, std::int64_t attempts,
                const Rejection& why);
/// Lists the row among the rejected ones until it changes, although it is stored.
void note_omission(State& state, std::int64_t collection, std::string_view id, const Rejection& why);
/// Has the rows sent again whose response a crash or an error has lost.
void recover_sent_rows(State& state);
/// Gets the pseudonyms of those who have none. The server withholds one while a notice may concern that person.
Result<void> register_people(State& state, VaultClient& vault, const std::string& collection,
                             const std::vector<std::string>& ids);

}  // namespace holdfast::mirror
