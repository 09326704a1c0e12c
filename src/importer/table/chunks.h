#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/table/file_kind.h"
#include "importer/table/ids.h"
#include "importer/table/mapping.h"
#include "importer/table/table.h"

namespace holdfast::importer {

/// One reason why a row is not taken. `row` counts from 1: of a table the header is row 1, as spreadsheets count; of
/// NDJSON it is the line, and of a JSON array whose elements share lines the element.
struct RowProblem {
  std::uint64_t row = 0;
  std::string field, code, detail;
  std::uint64_t ctid = 0;  ///< of a row in a PostgreSQL table: its page, then 16 bits for its item; otherwise 0
};

/// A piece of a file on its way to the server.
struct Chunk {
  std::uint64_t number = 0;
  std::string body;  ///< as the server's import takes it
  enum class Format : std::uint8_t { csv, ndjson } format = Format::csv;
  std::vector<std::uint64_t> rows;   ///< of the file, for each row of `body`
  std::vector<RowProblem> problems;  ///< of rows that are not in it, some with several
  std::uint64_t rejected = 0;        ///< how many rows these are
  std::uint64_t file_bytes = 0;      ///< of the file, read up to here; of a database, its rows
  // Only from a database:
  std::vector<std::uint64_t> ctids;  ///< for each row of `body`, as in RowProblem
  std::string marks;                 ///< what postgres::Sync needs to record the server's answer
  std::uint64_t skipped = 0;         ///< rows that are not in it because an earlier run imported them
  bool only_held = false;            ///< its rows must not create a subject
  bool blanks_erased = false;        ///< its `blank` references name only people whom an earlier run stored

  /// The row of the file that the server calls `line`; 0 when there is none. Of a table its header is line 1.
  std::uint64_t row_of(std::uint64_t line) const;
  /// The position of that line in `rows`.
  std::optional<std::size_t> index_of(std::uint64_t line) const;
};
/// Rows of a chunk: the first are small, so that the server has something to do at once; the larger, the more rows of
/// one person meet in one and go to disk together.
inline constexpr std::size_t kFirstChunkRows = 8192;
inline constexpr std::size_t kChunkRows = 131'072;
inline constexpr std::size_t kChunkBytes = 16u << 20;

/// What is told of a file as a whole once it was read.
struct ReadSummary {
  std::uint64_t rows = 0;             ///< with anything in them, below the header
  std::uint64_t rows_above = 0;       ///< titles and the like, above the header
  std::vector<std::string> left_out;  ///< columns
  Oddities oddities;
  Ids::Alike alike;
  Ids::Unlike unlike;
  std::vector<Suspects> suspects;  ///< of what can't be read twice
  /// Where the file stops being a table, invalid "cli.import.csv", or text, "cli.import.encoding", or being read,
  /// unavailable "file.unreadable". The rows before it were handed on.
  std::optional<Error> broken;
  TableRemarks remarks;
};

/// Reads a whole table, a text or a workbook, and hands on its chunks in order; `take` answers false to stop.
/// Errors, with nothing handed on: not_found, invalid "cli.import.…" (no header, or one that does not fit).
Result<ReadSummary> read_csv_chunks(const std::string& path, const agreement::Collection& collection,
                                    const MappingOptions& options, const std::function<bool(Chunk&&)>& take);
/// The same for JSON: an object a line, an array of objects, or objects over several lines. JsonMapper maps each.
Result<ReadSummary> read_ndjson_chunks(const std::string& path, const agreement::Collection& collection,
                                       const MappingOptions& options, const std::function<bool(Chunk&&)>& take);

/// Where one option names the id's column for several files: `wanted`, unless the file is JSON whose first row has the
/// member "subject".
std::string id_column_of(const std::string& path, const std::string& wanted);

}  // namespace holdfast::importer
