#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "base/bytes.h"
#include "storage/store.h"

namespace holdfast::trustee {

/// The people whose ids may be somebody else's in the mirrored app. It holds pseudonyms, so it does not affect whoever
/// gets an id after its former owner's erasure. Any thread may read it, and one at a time may change it.
class DoubtedPeople {
 public:
  /// Errors: those of the store.
  Result<void> load(const storage::Store& store);
  /// The list is on disk on return. Returns false if it was the same before.
  Result<bool> replace(storage::Store& store, std::vector<Pseudonym> people);

  bool empty() const { return is_empty_; }
  bool contains(const Pseudonym& who) const;
  std::shared_ptr<const std::vector<Pseudonym>> all() const { return sorted_; }

 private:
  void publish(std::vector<Pseudonym> sorted);

  std::atomic<std::shared_ptr<const std::vector<Pseudonym>>> sorted_{std::make_shared<const std::vector<Pseudonym>>()};
  std::atomic<bool> is_empty_ = true;  ///< spares each read the pointer's lock
};

}  // namespace holdfast::trustee
