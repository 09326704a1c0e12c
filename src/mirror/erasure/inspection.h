// One look at what the app still has of erased people: it cleans up, reads their rows and files, and searches for
// residue. It runs beside the mirror's thread, with connections of its own, and never touches the state.
#pragma once

#include "mirror/erasure/file_sweep.h"
#include "mirror/erasure/moved_rows.h"

namespace holdfast::mirror {

/// A missing file proves nothing in an unmounted folder or the wrong bucket. A store counts once the mirror has seen a
/// mapped file in it, and for as long as its identity stays the same.
struct InspectedStore {
  std::optional<std::string> identity;  ///< when a mapped file was last seen there
  struct Sample {
    std::vector<SampledFile> files;  ///< the witnesses come first
    /// The expression has led to a file, so it has no typing error, and the app has not moved its files since.
    bool is_proven = false;
    std::vector<std::int64_t> witnesses;  ///< the positions of living people's files that were found
  };
  std::map<const FileMapping*, Sample> samples{};
  // The result:
  bool is_recognised = false;
  std::string failure{};
};

inline constexpr const char* kUnrecognisedStore =
    "none of the mapped files is there, so a missing one proves nothing; check that it is mounted, and that the paths "
    "are right";

struct InspectedPerson {
  std::string subject;
  const CollectionMapping* people = nullptr;  ///< null if their table has left the mapping
  bool is_requested = false;                  ///< the erasure began in the vault
  bool may_clean_up = false, is_waived = false, was_searched = false;
  std::vector<KnownFile> known_files;
  std::vector<RowIds> joined_rows, former_rows;
  Identifiers identifiers;

  // The result:
  bool was_read = false;
  /// Why something of them may remain although the look found nothing. The sentences name no person or value.
  std::set<std::string> gaps;
  /// What only their rows name. The state must have these before anything is removed.
  std::vector<KnownFile> new_files;
  RowsOfPerson rows;
  MovedRows moved;
  std::map<std::string, SweptFiles> files;  ///< by store
  std::vector<ResidueMatch> residue;
  enum class Search : std::uint8_t { none, partial, complete } search = Search::none;
  std::string failure;  ///< what remains is unknown
  std::string doubt;    ///< an administrator must decide

  bool has_remains() const;
  /// The word for the log (docs/move-in/mirror-erasure.md); empty while the erasure is pending.
  std::string_view outcome() const;
  /// True if only the search for residue is left to do.
  bool awaits_search() const;
};

struct Inspection {
  std::map<std::string, InspectedStore> stores;
  std::vector<InspectedPerson> people;
  ProtectedFiles protected_files;
  bool may_search = false;
  // The result:
  std::vector<std::string> unsearched;
  UnixMillis search_ms = 0, ended = 0;
};

/// Fills in the results.
Inspection inspect(const Mapping& mapping, const agreement::PlanPtr& plan, Inspection inspection);

/// Sweeps those of the people's files that are in this store. `protected_files` says, by subject, whose sweep must
/// spare which files.
std::vector<Result<SweptFiles>> sweep_store(const LiveRows& live, const StoreAddress& store,
                                            std::vector<FilesOfPerson> people, Sweep mode,
                                            const std::map<std::string, const ProtectedFiles*>& protected_files = {});

}  // namespace holdfast::mirror
