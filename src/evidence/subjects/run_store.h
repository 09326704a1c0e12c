#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "evidence/log.h"
#include "evidence/subjects/format.h"
#include "storage/store.h"

namespace holdfast::evidence::subjects {

/// Reads and writes the index's blobs, and binds them to the log. The const methods are thread-safe. The others must be
/// called by one thread at a time.
class RunStore {
 public:
  RunStore(storage::Store& store, const Log& log, Shape shape) : store_(store), log_(log), shape_(shape) {}

  /// The bundles that can be indexed. An entry must follow them, because binding() uses its inclusion proof.
  std::uint64_t indexable_bundles() const;
  /// A hash that commits to all entries of the first `bundles` bundles.
  Result<Hash> binding(std::uint64_t bundles) const;
  /// Appends the postings of one bundle of `run`, which are in the order of the log.
  Result<void> scan_bundle(Run run, std::uint64_t bundle, std::vector<Posting>& out) const;

  /// Returns nothing if the part is missing, damaged or of another log.
  Result<std::optional<Part>> read(Run run, std::uint64_t part, const Hash& binding) const;
  /// Writes `count` parts from `first`, and replaces what is stored under their names. `content` has their postings.
  Result<void> write(Run run, std::uint64_t first, std::uint64_t count, const Part& content);
  /// Deletes the parts of `level` from `from` up to before `to`, counted as in Progress.
  Result<void> remove(unsigned level, std::uint64_t from, std::uint64_t to);

  /// The newest stored progress that describes this log. Without one, the index is empty.
  Result<Progress> load_progress();
  Result<void> save_progress(const Progress& progress);

 private:
  Result<std::optional<Bytes>> get_unless_damaged(std::string_view name) const;
  Result<void> replace(std::span<const storage::Blob> blobs);

  storage::Store& store_;
  const Log& log_;
  const Shape shape_;
  std::vector<std::string> progress_names_;  ///< in the store, oldest first
  std::uint64_t next_serial_ = 0;
};

}  // namespace holdfast::evidence::subjects
