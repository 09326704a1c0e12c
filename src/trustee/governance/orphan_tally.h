#pragma once

#include <vector>

#include "agreement/plan.h"
#include "trustee/governance/consequences.h"
#include "vault/records/records.h"

namespace holdfast::trustee {

/// Counts the stored records that a new or changed `parent` deletes, because the parent that they name is missing.
class OrphanTally {
 public:
  /// It borrows `next`.
  OrphanTally(const agreement::Plan& now, const agreement::Plan& next, UnixMillis at);

  bool has_work() const { return !relations_.empty(); }
  void add(const LockerId& owner, vault::CollectionId collection, const vault::StoredRow& row);
  void report(std::vector<Consequence>& out);

 private:
  struct Relation {
    const agreement::Collection *children, *parents;
    std::shared_ptr<const vault::ParentRule> rule;
    std::vector<std::size_t> existing{}, named{};  ///< hashes of the parents' keys
    std::uint64_t held = 0;
  };

  std::vector<Relation> relations_;
  UnixMillis at_;
};

}  // namespace holdfast::trustee
