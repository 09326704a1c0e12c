// Follows the rows that leave a person. Many apps give a deleted person's rows to a placeholder user or to nobody, and
// their content must not return to the vault under that owner. Nothing here changes the app's database.
#pragma once

#include "mirror/source/change_feed.h"
#include "mirror/source/content.h"
#include "mirror/source/row_source.h"
#include "mirror/state/state.h"
#include "mirror/sync/unfollowed_rows.h"

namespace holdfast::mirror {

/// Fixes which rows count as the person's. Call it once, when their check begins. `erased` is the time in the vault.
void follow_rows_of(State& state, const std::string& subject, UnixMillis erased);
/// Has the rows read again that have left the person.
void wake_former_rows(State& state, const std::string& subject);
/// Forgets the moves that no deletion has followed. The mirror has applied every change from before `current_at`.
void expire_former_rows(State& state, UnixMillis current_at);

/// The part of one collection. It borrows its arguments.
class FormerRows {
 public:
  FormerRows(State& state, const RowSource& source);

  enum class Read : std::uint8_t {
    continuous,
    after_gap,    ///< a row's id may be another row's by now
    new_mapping,  ///< a row may also have another owner without having moved
  };
  /// Precedes each series of rows.
  void begin(Read read);
  /// Reads run ahead of the stream, so only the stream tells a row's earlier ids and owners.
  void note_changes(const Changes& changes);
  void end_changes() { streamed_owners_ = {}; }
  /// A polled row's id contains its owner, so a move shows as one row that arrives and one that is dropped.
  bool needs_arrivals() const { return needs_arrivals_; }
  void note_arrival(const SourceRow& row, std::int64_t hash);
  /// Call it while the state still has the row.
  void note_dropped(const std::string& id);
  void end_poll();
  /// Notes the row's present owner. Returns true if the row must stay out of the vault.
  bool withholds(const SourceRow& row, const std::string& last_owner);
  /// For a row that the state did not have, and that is not withheld.
  void note_new(const SourceRow& row);

 private:
  void add(const std::string& subject, const std::string& id, State::Argument key = {}, State::Argument owner = {});
  std::string mark_of(const std::string& key, std::int64_t hash) const;
  void reopen_check(const std::string& subject);
  bool is_same_person(const std::string& subject, const std::string& owner);
  std::string find_leaving_owner(const SourceRow& row);
  bool keeps_content(const SourceRow& row);
  void release(std::int64_t row);

  State& state_;
  const RowSource& source_;
  const bool has_own_key_;
  UnfollowedRows unfollowed_;
  std::vector<FieldValue> values_;
  std::unordered_multimap<std::string, std::string> streamed_owners_;  ///< by row
  Read read_ = Read::continuous;
  UnixMillis begun_ = 0;
  // These spare lookups for each row in the usual case:
  bool has_former_ = false, has_withheld_ = false, needs_arrivals_ = false, was_copied_ = false;
};

/// The column that is the row's subject; null if that is an expression, or needs a join.
const Column* owner_column(const CollectionMapping& mapped, const Table& table);

}  // namespace holdfast::mirror
