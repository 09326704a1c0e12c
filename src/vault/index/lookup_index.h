#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "vault/lookup.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// Somebody who was found by what is held of them.
struct Found {
  Subject subject;
  std::string id;  ///< empty when it was not deposited by its id since people are found by this collection
  std::vector<UnixMillis> deposited;  ///< the records that say so, as they were wanted
};

/// What is looked for: a value as people type it, in a field of a Lookup.
struct Wanted {
  CollectionId collection = 0;
  FieldTag field = 0;
  ByteView value;  ///< as Lookup::plain takes it
};

/// False for a subject whom a lookup must treat as absent. An empty function includes everybody.
using Findable = std::function<bool(const Pseudonym&)>;

/// Finds a subject by the value of a field, and maintains the index for that.
class LookupIndex {
 public:
  explicit LookupIndex(Vault::Impl& impl) : impl_(&impl) {}

  // ---- finding people by what is held of them: see index.cc
  /// From now on people are found by these fields and no others. What comes into custody is in the index at once, what
  /// is there already once complete_index has been through; of a small vault that is so on return.
  Result<void> find_by(std::vector<Lookup> lookups);
  /// Takes in who was there before, and drops what nobody is found by any more. Long: for a thread that nothing waits
  /// for. `stop` is asked between pieces; true ends it early.
  Result<void> complete_index(const std::function<bool()>& stop);
  /// Is there nothing for complete_index to do?
  bool index_complete() const;
  /// Scrubs, completes and surveys the index, unless another thread does. Long; a failure appears in index_status.
  void maintain_index(const std::function<bool()>& stop);
  /// Removes the entries of erased subjects from the engine's files (Store::scrub). Quick if nobody was erased since.
  Result<void> scrub_index();
  IndexStatus index_status() const;
  /// The one subject who has all of `wanted`, now and within its keep. Errors: not_found "vault.find.none"; conflict
  /// "vault.find.several"; unavailable "vault.find.incomplete".
  Result<Found> find(std::span<const Wanted> wanted, const Findable& includes = {}) const;
  /// The same on a server that does not write the store. `lookups` is called when `edition`, which names the set of
  /// lookups, has changed. unavailable "vault.find.incomplete" until the writer has completed the index for them.
  Result<Found> find_read_only(std::uint64_t edition, const std::function<std::vector<Lookup>()>& lookups,
                               std::span<const Wanted> wanted, const Findable& includes = {}) const;
  /// Everybody whose value matches, or nobody if more than 1,000 do. unavailable "vault.find.incomplete".
  Result<std::vector<Found>> find_all(const Wanted& wanted) const;
  /// Does another subject than `holder` have a value that matches this one? unavailable "vault.find.incomplete".
  Result<bool> is_shared(const Wanted& wanted, const LockerId& holder) const;
  /// Looks for the unique values of many encoded records at once. While the result exists, drafts and commits of those
  /// records need not search the index for each value. It changes no outcome.
  [[nodiscard]] std::shared_ptr<const void> expect(CollectionId collection, std::span<const ByteView> records) const;

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
