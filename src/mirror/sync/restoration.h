// The time from meeting a restored database until it has no erased person any more. `holdfast mirror ready` waits for
// its end.
#pragma once

#include "mirror/source/row_source.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

class Restoration {
 public:
  explicit Restoration(State& state) : state_(state) {}

  /// Writes a copy of the state, which begins a restoration when a mirror starts with it. `path` must not exist.
  Result<void> save_state(const std::string& path);
  void mark_as_saved() { state_.set("restoration", "saved"); }
  bool is_saved_state() { return state_.setting("restoration").text == "saved"; }

  void begin();
  bool is_running() { return !state_.setting("restoration").is_null; }
  /// True if the state was saved with the database. Erasures then run again without confirmation.
  bool is_from_snapshot() { return state_.setting("restoration").text == "snapshot"; }

  /// A snapshot's database is older than its state, so it can have rows of somebody whom the state has forgotten.
  void erase_again(RowSource& source, SourceRow& row);

  /// What keeps it from ending, in sentences.
  std::vector<std::string> obstacles();
  /// Call it only when the mirror has caught up.
  void end_if_done();
  /// For a mirror that has caught up, except for stopped collections without people. Returns true if no erasure keeps
  /// the app closed. The restoration continues until they are compared, but erasures need their confirmations again.
  bool open_early();

 private:
  std::vector<std::string> awaited_erasures();

  State& state_;
};

}  // namespace holdfast::mirror
