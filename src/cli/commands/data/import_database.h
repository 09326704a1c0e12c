#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cli/commands/data/import_sum.h"
#include "cli/frame/client.h"
#include "importer/postgres/sync.h"

namespace holdfast::cli {

struct DatabaseOptions {
  importer::postgres::SourceOptions source;
  importer::postgres::SyncOptions sync;  ///< without a folder in a dry run
  bool replace = false;
};

/// The steps that an import from a database adds to those of a file.
class DatabaseImport {
 public:
  /// Loads the state, begins the snapshot, checks the mapping and counts the rows. Nothing is deposited.
  static Result<DatabaseImport> open(Client& client, const agreement::Collection& collection,
                                     const importer::MappingOptions& mapping, const DatabaseOptions& options);

  const Sum::Database& source() const { return source_; }
  Result<importer::ReadSummary> read(const std::function<bool(importer::Chunk&&)>& take) { return sync_->read(take); }
  /// Call it after Sum::add_answer. corrupt "cli.import.answer".
  Result<void> add_answer(const importer::Chunk& chunk, const std::string& answer, Sum& sum);
  /// After the last answer: compares the counts, and saves the state. conflict "cli.import.count".
  Result<void> finish(Sum& sum);

 private:
  DatabaseImport(std::unique_ptr<importer::postgres::Sync> sync, Sum::Database source)
      : sync_(std::move(sync)), source_(std::move(source)) {}
  std::unique_ptr<importer::postgres::Sync> sync_;
  Sum::Database source_;
};

}  // namespace holdfast::cli
