// The only writer of the state's table `people`, whose stage and hold decide who is erased.
//
//              admit              note_deleted                begin_erasing
//   unknown ----------> live ---------------------> deleted ----------------> erasing --+
//      |                 |  <-------- revive -------  ^  |                              | forget
//      +--- add_missing -|----------------------------+  |                              v
//                        +------- note_request ----------+------------------> requested --> unknown
//
// A deleted or requested person has no hold at first. The hold then becomes "approved", which lets the erasure
// proceed, or the name of a pause (status.h). Each transition keeps State's cache of people current.
#pragma once

#include "mirror/state/state.h"

namespace holdfast::mirror {

/// The side on which an erasure began.
enum class Leaving : std::uint8_t { deleted, requested };
/// The stage as the table spells it.
std::string_view to_string(Leaving leaving);

class People {
 public:
  explicit People(State& state) : state_(state) {}

  // ---- living people
  void admit(const std::string& id, std::int64_t collection);
  /// The app has a deleted person again, before their erasure in the vault has begun.
  void revive(const std::string& id, std::int64_t collection);
  void set_collection(const std::string& id, std::int64_t collection);
  /// The table has left the mapping.
  void leave_collection(std::int64_t collection);
  /// With an empty pseudonym, the server is asked again.
  void set_pseudonym(const std::string& id, std::string_view pseudonym);
  void forget_pseudonyms();

  // ---- erasures that begin in the app
  /// It has no effect if another row of the collection than `row` still lists the person.
  void note_deleted(const std::string& id, std::int64_t collection, const std::string& row, bool is_missing);
  /// Adds somebody whom the vault has and the app lacks. Their erasure waits for confirmation.
  void add_missing(const std::string& id, std::int64_t collection);
  /// Adds somebody whom the vault has again, although they were erased before.
  void add_erasing(const std::string& id, std::int64_t collection);
  /// A deletion that has no hold yet then waits for confirmation.
  void hold_as_missing(const std::string& id);
  void hold_all_as_missing(std::int64_t collection);
  /// The stream has delivered the deletion of a missing person.
  void vouch_for_deletion(const std::string& id, std::int64_t collection);
  /// It has no effect unless the deletion is approved.
  void begin_erasing(const std::string& id);

  // ---- erasures that begin in the vault
  void note_request(const std::string& id, UnixMillis deadline);
  /// Adds an erased person whom a restore has brought back into the app.
  void add_approved_request(const std::string& id, std::int64_t collection);
  void release_hold(const std::string& id);
  /// The person's row has changed, perhaps through the hook.
  void note_progress(const std::string& id);
  /// A hook that has succeeded is not repeated, because the id could belong to a new account by then.
  void note_hook_result(const std::string& id, const Result<void>& result);
  void retry_hooks();
  /// Also has their erasure checked again. It ends no pause.
  void retry_hook(const std::string& id);
  void forget_hook_failures();
  void pause_requests();

  // ---- decisions
  /// True if the deletions without a hold are at least three, and more than half of their table's people.
  bool is_majority_deleted();
  /// Gives a hold to all who have none yet.
  void hold_new(Leaving leaving, std::string_view hold);
  void approve(Leaving leaving, std::string_view pause);
  /// It leaves out those whose id another row has.
  void approve_missing();
  /// The rows with their ids are other people's.
  void approve_contested();
  void forget(const std::string& id);

 private:
  State& state_;
};

}  // namespace holdfast::mirror
