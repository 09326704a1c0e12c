#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cli/commands/data/import_sum.h"
#include "cli/frame/client.h"
#include "importer/postgres/sync.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::cli {

struct DatabaseOptions {
  importer::postgres::SourceOptions source;
  importer::postgres::SyncOptions sync;  ///< without a folder in a dry run
  bool replace = false;
  bool is_people = false;        ///< deleting a row erases its person
  std::uint64_t delete_max = 0;  ///< applies the source's deletions if there are at most this many
};

/// It borrows `client`.
mirror::VaultClient vault_client_of(Client& client);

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
  /// After the last answer: compares the counts, reports or applies deletions, and saves the state. conflict
  /// "cli.import.count", "cli.import.deletions".
  Result<void> finish(Client& client, const agreement::Collection& collection, const DatabaseOptions& options,
                      Sum& sum);

 private:
  DatabaseImport(std::unique_ptr<importer::postgres::Sync> sync, Sum::Database source, std::vector<std::string> fields)
      : sync_(std::move(sync)), source_(std::move(source)), fields_(std::move(fields)) {}
  Result<void> settle_deletions(mirror::VaultClient vault, const agreement::Collection& collection,
                                const DatabaseOptions& options, Sum::Database& summary,
                                std::vector<std::string>& warnings);

  std::unique_ptr<importer::postgres::Sync> sync_;
  Sum::Database source_;
  std::vector<std::string> fields_;  ///< that the source fills
};

}  // namespace holdfast::cli
