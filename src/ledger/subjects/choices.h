#pragma once

#include <map>
#include <string>
#include <string_view>

#include "ledger/ledger.h"
#include "ledger/subjects/chunked.h"
#include "ledger/subjects/numbers.h"

namespace holdfast::ledger {

/// What people chose about uses of their data. A consent may be everybody's, so a person takes some 24 bytes, and one
/// more for each use that somebody chose about.
class Choices {
 public:
  /// Has nobody ever chosen anything?
  bool empty() const { return uses_.empty(); }
  /// An objection takes with it what was chosen before of uses beneath; a consent leaves objections there. `none`
  /// withdraws what was chosen of just this use.
  void set(const Pseudonym& subject, const std::string& use, Choice choice);
  void forget(const Pseudonym& subject);
  /// The choice of `use` itself or, without one, of the nearest above it.
  Choice in_force(const Pseudonym& subject, std::string_view use) const;
  std::map<std::string, Choice> of(const Pseudonym& subject) const;

  void encode(SnapshotWriter& out) const;
  void decode(SnapshotReader& in);  ///< into an empty one; fails `in` for anything else than what encode() wrote

 private:
  using ByPerson = Chunked<Choice>;
  static Choice at(const ByPerson& chosen, std::uint32_t person) {
    return person < chosen.size() ? chosen[person] : Choice::none;
  }

  Numbers people_;
  std::map<std::string, ByPerson, std::less<>> uses_;
};

}  // namespace holdfast::ledger
