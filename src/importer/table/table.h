#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "importer/table/options.h"
#include "importer/table/table_row.h"

namespace holdfast::importer {

/// What a table reports about itself after it was read.
struct TableRemarks {
  std::vector<std::string> notes;     ///< how it was read
  std::vector<std::string> warnings;  ///< what may be wrong
  /// Places where a backslash may stand for a line end or a tab, as databases write them, and was kept.
  std::uint64_t escapes = 0;
};

/// The rows of a delimited text or of a worksheet, from the first row of the file on.
class Table {
 public:
  /// Returns false to stop. It may move from the row.
  using OnRow = std::function<bool(TableRow&)>;
  virtual ~Table() = default;

  /// The first pass. After an error, no row of the table may be used.
  virtual Result<void> preview(const OnRow& take) = 0;
  /// False for a long pipe, of which the preview covers only the start.
  virtual bool previews_all() const = 0;
  /// The second pass. The rows before an error are valid.
  virtual Result<void> read(const OnRow& take) = 0;

  /// Titles and empty rows above the header.
  virtual std::uint64_t rows_above() const = 0;
  virtual bool has_commas_between() const = 0;
  /// The position in the file, for a progress bar.
  virtual std::uint64_t read_bytes() const = 0;
  virtual TableRemarks remarks() const = 0;
};

/// The file's content decides whether it is a workbook. `collection` selects among several sheets that fit.
/// Errors: not_found "file.missing"; invalid "cli.import.…".
Result<std::unique_ptr<Table>> open_table(const std::string& path, const MappingOptions& options,
                                          std::string_view collection);

}  // namespace holdfast::importer
