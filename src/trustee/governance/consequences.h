#pragma once

#include <string>
#include <vector>

#include "trustee/governance/retyped.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// One effect of a new agreement on the data that is held, counted.
struct Consequence {
  enum class Kind : std::uint8_t {
    expired,     ///< records that are older than a shorter `keep`
    orphaned,    ///< records whose parent is missing when the collection gains a `parent`
    removed,     ///< values that a conversion removes
    snapshots,   ///< a workload's snapshots, when it or its term `snapshots` is gone; they are not counted
    outdated,    ///< snapshots that a shorter `keep`, or the end of `keep-last`, destroys
    replaced,    ///< values that a conversion replaces with what `else` says
    hidden,      ///< records of a collection that gains or loses its `key`, which no flow can read then
    tokens,      ///< values whose token changes
    unfindable,  ///< people who cannot be found by a value that `find-by` now covers
    shared,      ///< people who share a value that is now unique
    truncated,   ///< values with more words than a new search index takes
  };
  Kind kind = Kind::expired;
  std::string name;  ///< of the collection or the field: "profile.email"
  std::uint64_t count = 0, held = 0;
  std::string text;  ///< a sentence with the counts
  /// Is data lost for good? Then the adoption needs a confirmation.
  bool destroys() const { return kind <= Kind::replaced; }
};

struct Consequences {
  std::vector<HeldField> converted;
  std::vector<Consequence> all;  ///< those that destroy data first
};

/// Reads every subject once, and none if `next` changes nothing that concerns held data.
Result<Consequences> count_consequences(const Trustee::Impl& self, Snapshots& snapshots,
                                        const agreement::Plan& now, const agreement::Plan& next);
/// conflict "agreement.unconfirmed" if any of them destroys data.
Result<void> require_harmless(const Consequences& consequences);
/// Two members of a JSON object: "converted":[…],"consequences":[…].
std::string consequences_json(const Consequences& consequences);

}  // namespace holdfast::trustee
