#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "storage/store.h"
#include "vault/lookup.h"

namespace holdfast::vault {

/// The lookups that there is an index for. Another set of them is another object, by which a draft is known that was
/// drawn up before.
struct Lookups {
  struct Each {
    Lookup lookup;
    Bytes family;                ///< names the lookup in the store, whatever its version
    Bytes id;                    ///< names this version's entries
    Bytes run;                   ///< random; identifies the migration to this version
    std::vector<Bytes> earlier;  ///< ids of earlier versions, whose entries are kept until this one is complete
    bool covered = false;        ///< those entries and this version's together include every subject
    mutable std::atomic<bool> complete = false;                     ///< it includes the subjects stored earlier
    mutable std::atomic<std::uint64_t> shared = 0, unfindable = 0;  ///< as in LookupStatus

    /// The versions that have entries in use, this one last.
    std::vector<Bytes> ids() const;
  };
  std::vector<std::unique_ptr<const Each>> all;
  std::uint64_t edition = 0;  ///< as LookupIndex::find_read_only got it

  /// Null when nobody is found by that field.
  const Each* find(CollectionId collection, FieldTag field) const;
  bool complete() const;
};

/// What a draft does to one lookup of its subject.
struct LookupChange {
  const Lookups::Each* each = nullptr;
  std::string plain;      ///< as Lookup::plain; empty: nobody is found by it
  bool fresh = false;     ///< it was another, so that the index has no entry for it yet
  bool replaces = false;  ///< there are entries of another, which are to go
  Bytes value{};          ///< as the record has it
};

/// Changes that are on disk, with the version that their locker got by them.
struct CommittedLookups {
  LockerId locker;
  storage::Version version = 0;
  std::vector<LookupChange> changes;
};

/// A lookup and what is looked for.
struct PlainWanted {
  const Lookups::Each* each = nullptr;
  std::string plain;
  ByteView value;
};

}  // namespace holdfast::vault
