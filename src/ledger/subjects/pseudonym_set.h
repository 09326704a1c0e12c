#pragma once

#include "ledger/subjects/numbers.h"

namespace holdfast::ledger {

/// A set of subjects that also shrinks. A removed subject keeps its memory until the next restore from a snapshot.
class PseudonymSet {
 public:
  bool contains(const Pseudonym& subject) const {
    const std::uint32_t number = numbers_.find(subject);
    return number != Numbers::kNone && is_member_[number];
  }
  void insert(const Pseudonym& subject);
  void erase(const Pseudonym& subject);

  /// Sorted, so that the snapshot does not depend on removed subjects.
  void encode(SnapshotWriter& out) const;
  void decode(SnapshotReader& in);  ///< into an empty one

 private:
  Numbers numbers_;
  Chunked<bool> is_member_;  ///< by number
  std::size_t size_ = 0;
};

}  // namespace holdfast::ledger
