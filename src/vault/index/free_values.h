#pragma once

#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "storage/store.h"
#include "vault/index/index_items.h"

namespace holdfast::vault {

/// Values of unique lookups for which the index is known to have no entry, named by their keyed hashes (value_prefix).
///
/// A filter cannot rule out a prefix, so a search for one value reads a block of each of the engine's sorted runs, and
/// gets slower as the index grows. An import therefore looks for all of its values in one pass, in the index's order.
///
/// A set is registered before that pass, and a commit removes its values from every set after it has written their
/// entries. So either the pass sees an entry, or the commit sees the set. Thread-safe.
class FreeValues {
 public:
  /// Looks for the values in the index. The result keeps the set in use. It is null if the index could not be read.
  std::shared_ptr<const void> add(const storage::Store& store, std::shared_ptr<const Lookups> lookups,
                                  std::span<const Bytes> prefixes);
  /// Exact while the caller holds the value's lock. False only means that the index must be read.
  bool contains(const Lookups::Each& lookup, ByteView prefix);
  /// The caller still holds the locks of the unique ones.
  void remove(std::span<const index_items::NewEntry> entries);

 private:
  struct Set;
  std::vector<std::shared_ptr<Set>> sets_in_use();

  std::mutex mutex_;
  std::vector<std::weak_ptr<Set>> sets_;  ///< Guarded by `mutex_`.
};

}  // namespace holdfast::vault
