// Notes new rows that may have a leaving person's content, although FormerRows cannot tell whose: the app has copied
// them, or has handed them over before the mirror read them. They only keep an erasure from counting as checked.
#pragma once

#include "mirror/state/state.h"

namespace holdfast::mirror {

/// True if such a row has appeared during the person's check, or in the hour before it.
bool has_unfollowed_rows(State& state, const std::string& subject);
void expire_unfollowed_rows(State& state, UnixMillis before);

/// The part of one collection.
class UnfollowedRows {
 public:
  UnfollowedRows(State& state, std::int64_t collection) : state_(state), collection_(collection) {}

  /// Precedes each series of rows.
  void begin();
  /// The series is one step of the app, so a row that arrives may replace one that goes.
  void note_one_step() { is_one_step_ = true; }
  /// False if a new row of this owner is of no interest.
  bool watches(const std::string& owner);
  void note_new(const std::string& row, const std::string& owner);
  /// FormerRows knows whose the row was.
  void note_followed(const std::string& row);
  /// Call it while the state still has the row, and after the new rows of the series.
  void note_dropped(const std::string& row);

 private:
  bool is_placeholder(const std::string& owner);

  State& state_;
  std::int64_t collection_;
  bool is_one_step_ = false, has_rows_ = false;
  std::size_t noted_ = 0;
  std::unordered_map<std::string, std::string> new_owners_;  ///< by row, within one step
  std::unordered_map<std::string, bool> placeholders_;       ///< by owner
};

}  // namespace holdfast::mirror
