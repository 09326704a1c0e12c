#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/deferred/import_graph.h"
#include "importer/deferred/import_spool.h"
#include "importer/table/chunks.h"

namespace holdfast::importer {

/// The chunks of an import from the first one that references somebody who is not stored. A later row may create that
/// person, so they wait until the source has ended, and are then deposited in their order. trustee::ReferenceStep
/// describes the requests. Not thread-safe.
class DeferredChunks {
 public:
  /// Holdfast-References for the next chunk.
  std::string_view step() const { return chunks_.empty() ? "defer" : "check"; }
  /// If the server has deferred the chunk, takes its rows and leaves only its rejected and skipped ones.
  /// Errors: those of Spool; corrupt "cli.import.answer".
  Result<void> keep_if_deferred(Chunk& chunk, const std::string& answer);

  /// Passes on chunks of the subjects to declare, each with the number of the chunk that creates them.
  Result<void> declare(const std::function<Result<void>(Chunk&)>& send) const;
  Result<void> replay(const std::function<Result<void>(Chunk&)>& send) const;

 private:
  std::uint64_t hash(std::string_view text) const;
  Result<ReferenceGraph> solve() const;

  std::vector<Chunk> chunks_;   ///< without their rows
  Spool spool_ = make_spool();  ///< for each chunk, the server's report and then the rows
  ReferenceGraph::Size size_;
  Bytes salt_ = random_bytes(16);  ///< so that the graph's file confirms no id
};

}  // namespace holdfast::importer
