#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "importer/table/chunks.h"

namespace holdfast::cli {

/// What an import came to.
struct Sum {
  std::uint64_t rows = 0, accepted = 0, unchanged = 0, rejected = 0;
  std::uint64_t refused = 0;  ///< of the rejected, those that the server rejected
  std::uint64_t created = 0, changed = 0, replaced = 0, emptied = 0, without_values = 0;  ///< as the server counts them
  bool append_only = false;          ///< the collection: its records are never changed
  bool whole_records = false;        ///< a row is the whole record
  bool dry_run = false;              ///< nothing was deposited
  bool cut_off = false;              ///< the server stayed away
  importer::ReadSummary read;                  ///< empty when the server broke off
  std::vector<importer::RowProblem> problems;  ///< the first kKeptProblems

  struct Database {
    std::string name;
    std::uint64_t rows = 0;     ///< as it counts them
    std::uint64_t deleted = 0;  ///< rows of the previous run that it no longer has
    bool counts_match = false;
    std::vector<std::pair<std::string, std::string>> stale{};  ///< subjects and keys of records whose rows are gone
    std::uint64_t removed = 0;                                 ///< by --delete
  };
  std::optional<Database> database;  ///< the source, unless that is a file
  std::uint64_t skipped = 0;         ///< of the unchanged, those that were not sent
  std::uint64_t erased = 0;          ///< rows of erased people, which are not counted as rejected

  void add(importer::RowProblem problem);
  /// The server's answer for one chunk, its lines told as rows of the file. corrupt "cli.import.answer".
  Result<void> add_answer(const importer::Chunk& chunk, const std::string& body);
};

/// The first faults, warnings and columns left out on standard error; the counts on standard output.
void tell(const Sum& sum, const std::string& collection, bool keeps_rejects, double seconds);
void tell_json(const Sum& sum, double seconds);
/// The faults that were kept, as NDJSON.
Result<void> write_rejects(const std::string& path, const Sum& sum);

}  // namespace holdfast::cli
